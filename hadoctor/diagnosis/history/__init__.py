"""Reconstructs what happened in a cluster, and why, from the logs of its nodes.

* `run` is the entry point.
* `incident` merges the events of all nodes.
* `clocks` puts the logs on one clock, and gives each node one name.
* `nodes/` explains why nodes left the cluster or were fenced.
* `resources/` explains why resources failed or moved, and links that to the lost nodes.

An event is a log line that matches a known message. Its kind, such as "ring", and its fields are defined
with example lines in facts/logs/messages/: search there for `kind: ring`."""
