"""Turns findings and wanted files into steps.

* `activation` reloads or restarts. `cluster` calls it for the nodes that were reached, and `share` for one
  node whose peers were not. `script` prints the same steps, with `shell_writer`, and
  `node_steps` for somebody without ssh. `first_start` starts Pacemaker on all nodes at once.
* `node_plan` calls the `planners` of one node, with a `context` and its `sound_peers`. `intents`, `urgency`
  and `failed_before` refine the result. `retry_offer` says whether a person may try a resource again.
* `cib_prediction` asks the scheduler about an edit, and `cib_aside` removes a wrong CIB.

The same functions correct and activate the files for all nodes, for one node whose peers are unreached, and
for one node that assumes its peers to be like it. The last view gives the printed procedures, whose first
step checks the assumption. Scripts have always been allowed to apply those. What only the facts of all
hosts support is a proposal, which needs a person.
"""
