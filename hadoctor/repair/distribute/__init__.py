"""Installs the correct corosync.conf and authkey on the nodes that lack them.

* `copies` says what each node has, and `choice` which version is correct.
* `plan` turns that into one `transfer` for each file and node; `by_hand` has the same as commands.
* `install` is the part on the node: an ordinary repair, with a journal.
"""
