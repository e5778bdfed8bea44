"""The model of a Pacemaker configuration, as Pacemaker itself reads it.

* The configuration: `pacemaker`, with its `resources`, `constraints`, `cib_nodes`,
  `configured_operations` and `settings`. `values` and `iso_durations` parse values.
  `release_detection` finds the release that wrote it, `completeness` tells whether it is whole, and
  `sampling` shortens it.
* Options: `option`, `options` and `meta_attributes`.
* Agents: `agents`, `agent_traits`, `agent_history`, `retired_agents`, `dropped_features`,
  `misspellings` and `clone_requirements`. `python -m tests.agents` generates the tables in
  `metadata/`.
* What resources do: `agent_info`, `services`, `floating_addresses`, `sap_hana`, `resource_paths`,
  `storage` and `double_mounts`. `needs` says which of them need each other, and `identities` which
  manage the same thing.
* Where and in which order they run: `bans`, `resource_pairs`, `constraint_graphs`, `resource_graph`
  and `dependencies`.
* Their times: `timing`, `short_timeouts` and `failure_limits`.
* Nodes: `node_names`, `node_comparison` and `node_attributes`.
* Fencing: `fencing`, `fence_parameters`, `fencing_coverage`, `watchdog_fencing` and `sbd_config`.
* Fixes: `edits` changes crm text, pcs commands and CIB XML."""
