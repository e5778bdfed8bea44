"""Reads what the user passes, and turns it into facts.

* `files` is the entry point for files and standard input. `search` reads a folder: `folders` chooses
  its files, `counting` says whose findings count, and `guesses` what is only assumed about them.
* `reading` gets the bytes, `packed` (with `archive` and `compression`) unpacks them, and `limits` refuses
  too much.
* `language` has the table of notations and identifies an input; `foreign` recognises wrong inputs.
* `restore` and `altered` undo what copying has done to a text.
* `templates` reads a text with placeholders, unless it is one of the node's `own_files`.
* `corosync`, `cib` and `sbd` give the facts of a configuration; `companions` finds the files next to it.
* `snapshot` is everything known about one node, `saved` a node as a file, `installed` its releases.
"""
