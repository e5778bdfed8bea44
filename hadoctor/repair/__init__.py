"""Repairs: planned from findings, applied, verified, and undone if they don't help.

* `planners` turns findings into repairs, `procedures` into instructions for a human.
  Both get a `context` with the findings. `plan` runs them, with the limits for every planner
  (`shared_files`, `failed_before`). `quiet_check` asks corosync about its file.
* A repair consists of steps (`step`): data with the states before and after.
  A `procedure` may have a `rollout`: the same change as data, which `hadoctor.repair.rollout` carries out.
* `apply` runs one repair, `proof` checks that it helped, `idle` waits for the cluster to settle.
* `executor`, with `disk` and `links`, is the only place that changes the machine.
* `record` and `journal` save the state before a change, on disk and before it begins. `undo` restores it;
  `deadman` does so if the operator loses the connection.
* On another node, `elsewhere` plans, and `repairer` sends the steps to `agent`, which gives a `result`.
  `unmask` keeps the stars of masked secrets from being written.
"""
