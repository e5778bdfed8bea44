"""Everything that changes a cluster, in one way: observe, choose, plan, gate, permit, apply, verify.

The user reads "change". The code has these words for one:

* **Work** is what is done, as data. It is a repair, a transfer or a rollout.
* A **repair** is a list of steps on one node. The node's journal can roll it back.
* A **transfer** copies corosync.conf or the key to one node. No daemon reads the file yet.
* A **rollout** is a list of actions on several nodes, such as a restart with a new file. Each node keeps a
  record, so that another run can finish or undo it. A *task* is one of its actions with a number.
* A **share** is a rollout of this node alone: its part of a change, if the others cannot be reached.
* A **job** is work in a plan, with the gate's prediction and the findings that it *cures*.
* A **procedure** is work as instructions for a person. It may carry the same work as a rollout or a repair,
  which then becomes a job. Work that the gate refuses becomes a procedure, with the reason.
* A **trial** is a cleanup with which a person tries a failed resource again, on one node if that is safe.
* A **proposal** says which version of a differing file is right, and has the transfers for that.

A *scope* is the nodes and kinds of work that a command line may touch. An *event* is what a step can set off
in the cluster, such as a join. A *loss* is a way in which the cluster is worse off than before.

Each stage has a folder. `work` has the data that they pass on, `on_node` runs on the nodes, and `drill` tests
a failover. The modules beside them steer a run:

* `course` chooses the scope. `planning` plans for each diagnosis, and `remote_plan` for another node.
  `trials` turns the cleanups for a person into those.
* `loop` runs the permitted jobs of the `agenda`, and `job_run` keeps each one or rolls it back.
* `outcome`, `achievements`, `remainder` and `left_out` say what is done and what is left.
  `next_steps` chooses what the user does next.
* `undo` reverses one of the `undo_items`. It and the loop reach the nodes through `operations`.
* `offer` tells a plain diagnosis which repairs exist."""
