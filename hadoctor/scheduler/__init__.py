"""Asks Pacemaker's scheduler what a cluster would do.

* `simulate` runs crm_simulate on a copy of a CIB. `transition` reads the states that it prints.
  `validation` spares it the second validation of a configuration.
* `graph` reads its transition graph, and `graph_summary` says what that does. `outcome` derives the next
  placement from the graph, and `recording` the next status.
* `situation` is the input of a question. `initial_cib` builds a status for a configuration that has none,
  `cib_xml` and `history` edit an existing one, and `without_monitors` makes a simulation faster.
* `preview` repeats the simulation until the cluster has settled. `moves` and `stopped` compare two states,
  and name the resources with `display_names`.
* `node_loss` gives the state after a loss. `remaining_quorum` counts the votes after a loss or a stop.
* `objection` has the kinds of stops and their risks, and `daemons` says what SBD and DLM do then.
* `verdict/` simulates the loss of each node, and `plan/` the effects of a change.
* `why/` explains the state of a resource or node, or of many resources at once.
* `minimal_subset` narrows down the causes for `plan/` and `why/`."""
