"""What happened in a cluster and why, according to the logs of its nodes.

* `logged` is what is known from the logs of one node.
* `incident` is the result.
* `run` leads from one to the other: `clocks` aligns the logs, `losses` (with `nodes/`) tells what
  became of the nodes, and `resources/` joins that with what became of the resources.
* `evidence` and `commands` are views of the events that both use.
"""
