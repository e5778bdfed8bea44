"""Chooses the right corosync.conf and key, with the evidence. It only reads facts.

* If the nodes differ, `copies` picks one of their `versions`, with a `transfer` for each other node.
* Otherwise `wanted` takes a `correction`, inserts a `missing_nodelist`, or writes a `new_file`.
* `lost_peers` finds the other nodes of a host whose file does not name them.
* `proxmox` limits all of that on Proxmox VE."""
