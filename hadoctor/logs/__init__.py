"""The one reader of logs, for this node, other nodes and bundles.

* `records` turns the lines of any format into records. It runs where the log is, as does `times`.
* `catalogue` has all known messages, from `messages.txt`.
* `events` turns records into events, which the fact `Log` keeps.
* `timeline` tells the events of all nodes in order.
"""
