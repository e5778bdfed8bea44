"""Parses text into syntax trees with positions.

* `grammar` parses with Lark and the grammars in `grammars/`.
* `corosync` parses corosync.conf into the nodes of `tree`.
* `crm` splits crm shell text into statements, and `pcs` parses the commands and the output of pcs.
* `xml` parses XML into the elements of `element`, the common form of all Pacemaker configurations.
* `shell` parses a script or a pasted session, and `yaml` a playbook.
* `derived` maps a generated text back to the user's file, and finds the comments for hadoctor."""
