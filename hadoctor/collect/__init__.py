"""Turns the inputs that the user names into facts, without judging them.

* `inputs` reads files, folders and standard input.
* `pasted` reads text that was copied from a terminal.
* `bundle` reads support bundles.
* `probe` collects the facts of a running node, and `remote` does that over ssh.
* `compared_cib` reads a live CIB whose secrets can be compared with those in a file.
* `own_host` runs the few probes that `check` needs on a node.
* `logs` reads the logs for `hadoctor history`.
* `snapshots` holds the nodes that a diagnosis starts from. `recent_log` adds their latest events, and
  `roster` knows their names. `awaited` carries what a hanging action waits for to later snapshots."""
