"""Reconstructs what happened in a cluster, and why, from the logs of its nodes.

* `run` is the entry point, and `period` selects the incidents of a period.
* `node_names` gives each node one name, and `clocks` puts the logs on one clock.
* `merged_events` merges the events of all nodes, and `sudo_commands` reads the commands that people ran.
* `nodes/` explains why nodes left the cluster or were fenced.
* `resources/` explains why resources failed or moved, and links that to the lost nodes.
* `phrases` words durations and lists of nodes.

An event is a log line that matches a known message. Its kind, such as "ring", and its fields are defined
with example lines in facts/logs/messages/: search there for `kind: ring`."""
