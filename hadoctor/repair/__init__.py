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
* A **trial** is a cleanup with which a person tries a failed resource again, where its cause is not in view.
* A **proposal** says which version of a differing file is right, and has the transfers for that.

A *scope* is the nodes and kinds of work that a command line may touch. An *event* is what a step can set off
in the cluster, such as a join. A *loss* is a way in which the cluster is worse off than before.

These words say what speaks against a change:

* An **objection** is a reason for which the gate refuses it. No answer or option overrides one. If it is a
  precondition of an event, it is also an `Unmet`, which has a way forward.
* A **risk** is harm that may follow, and that no precaution prevents. The gate lets the change pass, but the
  user must accept the risk, and `--yes` alone never does.
* A **doubt** is an objection that only lacks a fact (`Unmet.risk`). If a person can be asked and no other
  objection remains, it becomes a risk. A script is refused.
* A **stake** is the kind of harm behind a risk, a doubt or an `Unchecked`, such as an outage or lost writes.
  Stakes are ordered, and a question names the worst. An `Unchecked` asks nothing of a script.
* A **caution** is a side effect that is shown with a job, such as an edit of a file that Ansible manages.
  It does not come from the gate, and neither refuses the job nor gives it a question of its own.

`scheduler/objection.py` has another `Objection` and `Risk`: a reason not to stop a node, and its topic.

Each stage has a folder. `work` has the data that they pass on, `on_node` runs on the nodes, and `drill` tests
a failover. The modules beside them steer a run:

* `course` chooses the scope. `planning` plans for each diagnosis, and `remote_plan` for another node.
  `trials` turns the cleanups for a person into those, and `typed_cleanups` predicts the printed ones.
* `loop` runs the permitted jobs of the `agenda`, and `job_run` keeps each one or rolls it back.
* `outcome`, `achievements`, `remainder` and `left_out` say what is done and what is left.
  `next_steps` chooses what the user does next.
* `undo` reverses one of the `undo_items`. It and the loop reach the nodes through `operations`.
* `offer` tells a plain diagnosis which repairs exist."""
