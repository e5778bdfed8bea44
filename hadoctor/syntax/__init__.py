"""Parses text into syntax trees. Any text gives a tree with positions and a list of problems.

* `grammar` parses with Lark and the grammars in `grammars/`.
* corosync.conf: `corosync` builds a `tree` with the help of `lines`, `reader` and `indentation`.
* crm text and CIB XML become the same `element`s: `crm` with `crm_lines` and `crm_words`, `xml` with
  `xml_faults`.
* `shell` gives the `shell_tree` of a script or a pasted session.
* `yaml` gives the tree of a playbook, with PyYAML.
* `remarks` finds the comments for hadoctor, in all languages.
"""
