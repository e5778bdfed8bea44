"""All that changes a cluster: it is planned from findings, predicted, applied, verified, and undone.

* Planning: `planners` turns a node's findings into repairs (`step`) and into procedures for a human
  (`procedure`), and `plan` runs them. `distribute` chooses the correct files, `wanted` plans for the
  whole cluster, and `jobs` puts all of it in order.
* Predicting: every change passes `gate`, which asks `prediction`. `health` compares two states.
* Applying: `sessions` connects to the `agent` on each node, where `apply` runs a repair with `executor`
  and records it in `journal`. `rollout` carries out a change on several nodes, `drill` a failover test.
"""
