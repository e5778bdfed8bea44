"""The model of a Pacemaker configuration, as Pacemaker itself reads it.

* The configuration: `pacemaker`, with its `resources`, `constraints` and `settings` (name-value pairs,
  nodes and operations). `values` parses booleans, scores and times.
* Reference data: `option` and `options` describe Pacemaker's options, `agents` and `agent_history` the
  agents. `python -m tests.agents` generates the tables in `metadata/`.
* Analyses for rules: `agent_info`, `fencing`, `meta_attributes`, `node_names`, `placement`, `relations`,
  `services` and `timing`.
* Fixes: `edits` changes crm text, pcs commands and CIB XML."""
