"""Converts a corosync or Pacemaker configuration to other formats.

* `convert` is the entry point, and `result` defines what it works with.
* `corosync` gives the cmap, JSON or a tree.
* `pacemaker` gives CIB XML, crm text, a pcs script, JSON or a tree."""
