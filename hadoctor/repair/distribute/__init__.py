"""Installs the correct corosync.conf and authkey on the nodes that lack them: `diagnose --all --fix`.

* `copies` says what each node has, and `choice` which version is correct.
* `plan` turns that into one `transfer` for each file and node; `by_hand` has the same as commands.
* `send` carries out a transfer. `agent` is its part on the node: an ordinary repair, with a journal.
  `messages` is what that part is told.
* `afterwards` says what must still be started, reloaded or restarted; `other_repairs`, what else
  each node needs.
"""
