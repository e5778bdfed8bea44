"""Everything that changes a cluster: repairs are planned, predicted, applied, verified and undone.

* Planning: `planners` turns a node's findings into repairs (`step`, `cib_patch`) and procedures for a
  human (`procedure`). `node_plan` calls them, and `intents`, `urgency` and `failed_before` refine the
  result. `distribute` chooses among the `file_versions` and plans each `transfer`, `cluster_plan` plans
  for the whole cluster, and `jobs` orders it all. `planning` does this anew for each diagnosis, and
  `remote_plan` for another node. `cib_commands` shows a patch as commands.
  `offer` tells a plain diagnosis which repairs exist.
* Proposing, on a terminal only: `preferred_version` picks one of the nodes' files, and `proposed_files` and
  `proposed_plan` write new ones. `lost_peers` finds the other nodes of a host without a nodelist.
* Without ssh: `own_share` plans this node's share of a change, with the `peer_settings` that are seen on the
  network, and `share_gate` judges it.
* Checking: `step_events` says what a step can set off, and `checklist` collects the `preconditions` of those
  events. `cib_choice` compares the CIBs before a join, and `cib_aside` removes a wrong one. `precautions`
  keeps `saved_cibs`, and has the resources probed again.
* Predicting: every change passes `gate`, which asks `simulation`, `quorum_model` and `objections`, and
  returns a `prediction`. The simulation knows the `restored_attributes` and the `named_links` of a command.
  `cib_prediction` asks the scheduler, `status` polls the nodes, and `health` compares two states.
  `interruptions` judges the stops between them, which `recorded_actions` reads afterwards. `strays` finds
  what runs on a node that joins, and `connections` and `dependent_units` what ends with its daemons.
* Applying: `sessions` connects to each node's `agent`, where `apply` runs a repair with `executor` and
  `disk`, and keeps its `records` in the `journal`. `rollback` and `rollback_timer` undo it. `rollout`
  changes several nodes, and `install` puts another node's file in place. `unmask` puts the secrets back,
  and `signals` keeps a change from being interrupted.
* Testing failover: `drill` puts a node on `standby`, with `drill_permission`, `drill_wait` and
  `drill_aftermath`. `drill_return` brings back what does not work on its new node. `client_requests` asks the
  services, for drills and for the verification.
* Deciding: `course` chooses the nodes by what the run `needs`. `loop` shows the jobs with their `cautions`,
  and runs those that `consent` or `plan_consent` allows. `job_run` keeps each one or rolls it back
  (`verification`, `job_result`), and `remainder` says what is left.
  `undo` reverses one of the `undo_items`, and `drill_start` lets a drill
  begin. They talk to the user through `operator` and `events`. Loop and undo reach the nodes through
  `operations`."""
