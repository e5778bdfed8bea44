"""The one reader of logs, for this node, other nodes and bundles.

* `records` turns the lines of any format into records. It runs where the log is, as does `times`.
* `scan` finds the lines for `history` in logs of any size, also on the node.
* `catalogue` has all known messages, from `messages.txt`, `causes/` and `history/`.
* `events` turns records into events, which the fact `Log` keeps.
* `explanation` says what a message means, and what to do.
* `complaints` finds what went wrong in pasted lines.
"""
