"""Pasted text as nodes: status output, log lines and configurations, in any mixture.

* `split` cuts a text into parts, and `readers/` has a module for each kind of part.
* `nodes` joins what the parts say about each node, as a support bundle would have it.
"""
