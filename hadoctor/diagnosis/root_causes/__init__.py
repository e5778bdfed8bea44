"""Arranges the findings of all nodes as root causes with their consequences.

* `grouping` is the entry point.
* `located` places each finding on its nodes. `measurements` merges those about one network fault.
* `tree` decides which finding explains which. For a defect on another node, it asks `network_paths`.
* `contributing_defects` ranks defects before the symptoms that nothing explains."""
