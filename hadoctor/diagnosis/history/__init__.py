"""Reconstructs what happened in a cluster, and why, from the logs of its nodes.

* `run` is the entry point.
* `incident` defines the result, and merges the events of all nodes.
* `clocks` puts the logs on one clock, and gives each node one name.
* `nodes/` explains why nodes left the cluster or were fenced.
* `resources/` explains why resources failed or moved, and links that to the lost nodes."""
