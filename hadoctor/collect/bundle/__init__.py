"""Reads support bundles, so that the probes can run on them as on live nodes. Nothing here queries the
local machine or runs a program.

* `load` reads the useful files of an archive or folder into a `tree` in memory. In the same pass, it
  hands the logs of an archive to `collect.logs`.
* `layouts` finds the nodes in the tree. `crm_report`, `sos_report` and `supportconfig` read each into a
  `collected_node`, and `sos_clean` repairs an obfuscated one.
* `world` answers the queries of probes from a node's data, with `host`, `network` and `units`.
* `cib_status` derives the state of the cluster from the status section of a CIB, with
  `operation_history`.
* `firewall` reads the recorded firewall rules, with `nft_text` and `iptables_listing`.
* `logs` and `fence_history` read what has happened.

An archive is unpacked once, and its logs are scanned for incidents on the way, even if the cluster turns
out to be healthy. The logs are only read again if an input is not an archive, or is not used.
"""
