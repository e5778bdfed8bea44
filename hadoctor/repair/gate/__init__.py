"""Predicts each change, and refuses it unless it is known to be safe.

* `gate` returns a `prediction`, and so does `local_rollout_gate` for a local rollout.
  `jobs` orders the work that has passed.
* `undo_risks` says what an undo takes from the resources.
* `checklist` collects the `preconditions` of each event, which use `objections`, `second_copies`,
  `addresses_in_use`, `new_nodes`, `replication_ports`, `cib_meeting` and `proxmox_join`.
* `simulation` follows the steps, with `simulated_resources`, `quorum_model`, `handover`, `connections`,
  `restored_attributes`, `joining_attributes` and `named_links`.
* `cib_effects` has the commands for Pacemaker that it can follow, and `erased_history` what a cleanup or a
  restart does. `new_probes` says what a probe or a resumed monitor may set off.
* `commits` judges a change of the CIB from a file, and `commit_job` makes it a job.
  `later_harm` finds the findings and the broken failovers that a file brings, and `new_parameters`
  the starts that may fail. `shorter_timeouts` finds the actions that get less time than before,
  and `shared_holders` the disks and addresses that two resources would use at once. `fence_targets` finds
  the nodes for which a fence device would switch another machine.
* `end_of_maintenance` searches for what somebody has done by hand meanwhile.
* `unseen_join` predicts if the nodes that run the services cannot be asked."""
