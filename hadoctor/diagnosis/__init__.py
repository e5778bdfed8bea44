"""The diagnosis of a cluster from snapshots of its nodes. One node is a cluster of one.

`run.diagnose` is the entry point, and `snapshots` what it takes. `located` finds the nodes and
conditions of each finding, `graph` says which condition leads to which, `across` whether a defect
lies on the path between two nodes. `causes` builds the tree from that, in the order of `ranking`,
and `advice` adds what only the whole cluster can tell. `changes` adds what happened just before: the
`suspects`, after `combined` has joined those that are one act; for what a person may have set on
purpose, it adds the `origins` instead. No module here names a rule.
"""
