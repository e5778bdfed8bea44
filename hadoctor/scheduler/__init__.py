"""Asks Pacemaker's scheduler what a cluster would do.

* `simulate` runs crm_simulate on a copy of a CIB. `transition` reads its output, and `graph` its
  transition graph.
* `start` builds a status for a configuration that has none; `status` edits an existing one.
* `preview` repeats the simulation until the cluster has settled, and `moves` compares two states.
* `verdict/` simulates the loss of each node, and `plan/` the effects of a change.
* `why/` explains the state of a resource or node, or of many resources at once.
"""
