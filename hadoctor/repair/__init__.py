"""Everything that changes a cluster, in one way: observe, choose, plan, gate, permit, apply, verify.

Each stage has a directory. `work` has their data, `on_node` runs on the nodes, and `drill` tests a
failover. `course` chooses the nodes, `planning` plans for each diagnosis, `loop` runs the permitted jobs,
and `next_steps` chooses what the user does next, from the `run_end`. `program_command` does that for a
program. For `hadoctor apply`, `file_planning` is the planner, and `file_jobs` builds its jobs.

* A **repair** is a list of steps on one node, whose journal can roll them back.
* A **transfer** copies corosync.conf or the authkey to one node.
* A **rollout** changes several nodes, and can be resumed or undone. A **local rollout** is one node's part
  of it, for use without SSH.
* A **commit** is the one step of a repair that changes the CIB from a file. It is never rolled back, and
  `undo_commit` plans its reverse.
* A **job** is a repair, a transfer or a rollout, with its prediction. The user reads "change".
* A **procedure** is a list of instructions for a person.
* A **retry** is a cleanup, after which Pacemaker starts a failed resource again.
* An **event** is what a step can cause in the cluster, such as a node joining.
* A **loss** is a way in which the cluster is worse than before.

The **gate** predicts each job, without knowing who will approve it. It reports these:

* An **objection** refuses the job. Nothing overrides it.
* A **risk** is possible **harm**, such as an outage or lost writes, which the user must accept.
* A **doubt** is an objection for which only a fact is missing. It becomes a risk."""
