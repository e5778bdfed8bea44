"""Pasted text as nodes: status output, log lines and configurations, in any mixture.

* `sources` reads the files. `lines` undoes quoting and markup, and `split` cuts the text into parts.
* `readers/` has a module for each kind of part. `excerpts` makes configurations readable.
* `nodes` joins what the parts say about each node, as a support bundle would have it.
* `run` diagnoses these nodes, and `wanted` says which output would show the cause.
  `cited` makes the findings quote the pasted text.
* `mixed` gives `check` the configurations in such a text.
"""
