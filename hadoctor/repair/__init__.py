"""All that changes a cluster: it is planned from findings, predicted, applied, verified, and undone.

* Planning: `planners` turns a node's findings into repairs, which consist of steps (`step`), and
  `procedures` into instructions for a human. `plan` runs both with a `context`, and `elsewhere` does so
  for another node. `distribute` chooses the correct files, and `wanted` plans for the whole cluster.
  `jobs` puts all of it in order. `intent` says what a person may have set on purpose.
* Predicting: every change passes `gate`. It follows the steps in `prediction` and `membership`, from
  the `status` of the nodes; `guards` has what no simulation shows. `health` compares two states.
* Applying: `sessions` connects to the `agent` on each node. There `apply` runs a repair, and only
  `executor`, `disk` and `links` change the machine. `rollout` carries out a change on several nodes,
  and `drill` a failover test.
* Judging: `verification` compares the outcome with the state before. All waiting is done by `wait`.
* Undoing: `record` and `journal` save the state before a change. `undo` restores it, and `deadman` does
  so if the operator loses the connection.
"""
