"""Everything that changes a cluster, in one way: observe, choose, plan, gate, permit, apply, verify.

Each stage has a folder. `work` has the data that they pass on, `on_node` runs on the nodes, and `drill` tests
a failover. The modules beside them steer a run:

* `course` chooses the nodes. `planning` plans for each diagnosis, and `remote_plan` for another node.
* `loop` runs the permitted jobs, and `job_run` keeps each one or rolls it back. `achievements`,
  `remainder` and `left_out` say what is done and what is left.
* `undo` reverses one of the `undo_items`. It and the loop reach the nodes through `operations`.
* `offer` tells a plain diagnosis which repairs exist."""
