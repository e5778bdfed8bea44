"""Reads support bundles, so that the probes can run on them as on live nodes. Nothing here queries the
local machine or runs a program.

* `load` reads the useful files of an archive or folder into memory.
* `tree` defines that file tree, and the data that a tool has collected on one node.
* `layouts` finds the nodes in the tree, for each tool that makes bundles.
* `world` answers the queries of probes from a node's data.
* `status` derives the state of the cluster from the status section of a CIB.
* `firewall` reads the recorded firewall rules."""
