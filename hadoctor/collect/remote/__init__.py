"""Asks all nodes of a cluster over the user's own ssh, with nothing installed on them.

* `survey` finds the nodes (`nodelist`), connects to them (`reach`) and runs the probes on each.
* `running_nodes` finds them without a nodelist.
* `world` is a node as a `World`. The probes run here; only their questions travel.
* `connection` starts an agent and calls its functions; `route` is the command line that gets
  there, `program` the source that is sent, and `failure` explains what went wrong.
* `simulator` runs a node's crm_simulate for `scheduler`.
* `agent` is what runs on the node.
"""
