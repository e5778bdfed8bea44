"""The diagnosis of a whole cluster from the facts of its nodes, wherever they come from.

`diagnosis` is the entry point. It runs the rules; `located` finds the nodes of each finding,
`across` what a defect on one node explains on the others, and `causes` puts them in order.
"""
