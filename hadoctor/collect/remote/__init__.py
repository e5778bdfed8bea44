"""Collects facts from all nodes of a cluster over the user's own ssh, with nothing installed on them.

* `survey` finds the nodes and runs the probes on each. `missed_nodes` advises on those that it misses.
* `reach` connects to a node by the first route that works, and `nodelist` reads which nodes it knows.
* `membership` decides whether a host that the user has not named belongs to the cluster.
* `world` presents a node as a `World`: the probes run here, and make remote calls. `simulator` runs a
  node's crm_simulate for `scheduler`.
* `connection` starts an agent and calls its functions, and `errors` explains why that failed.
* `kept_agents` saves further logins, and `askpass` gets the password for sudo.
* `masters` lets ssh ask a person, and shares a login. `lock_out` tests new logins after a change.
* `route` builds the ssh command line, and `agent_source` assembles the source code that is sent.
* `agent` is the code that runs on the node."""
