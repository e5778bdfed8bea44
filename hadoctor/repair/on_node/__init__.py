"""What runs on the nodes, with only the standard library of Python 3.6.

* The `agent` answers with an `agent_result`. `signals` keeps a change from being interrupted.
* `apply` runs a repair with `executor` and `disk`, and keeps its `records` in the `journal`. `install` puts
  another node's file in place, and `unmask` puts the secrets back. A key arrives as a `sealed_key`.
* `commit` changes the CIB from a file, unless the cluster has changed since the plan.
* `waiting` waits until Pacemaker has finished its actions, and `crm_mon` reads its status.
* `system_log` gets a line for each change.
* `rollback` and `rollback_timer` undo it, within its `reversibility`.
* `standby_end` decides whether a drill's standby may end. `standby_guard` ends it if the node with the
  rollback timer fails.
* `store` has the files of rollouts, and `saved_cibs` the CIBs. `fallback` acts if hadoctor is gone."""
