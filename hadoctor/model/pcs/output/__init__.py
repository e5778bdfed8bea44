"""Reads pasted output of `pcs config` and of the commands that print parts of it. One tolerant reader
serves all releases.

* `paste` is the entry point. It finds out which commands a paste shows.
* `outline` nests the lines, even if their indentation is lost.
* `words` parses the items of a line.
* `builder` adds attributes, lists and rules to the CIB.
* `resources`, `constraints` and `cluster` read the sections.

`pcs config` leaves out node attributes, ACLs and id-refs, and in some releases utilization, the order
within sets, and options of colocations and alerts.
"""
