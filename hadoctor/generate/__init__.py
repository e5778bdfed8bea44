"""Generates all files of a new cluster from a short description.

* `description` defines the description of a cluster. `reading/` reads one from TOML, and `toml_text`
  writes one.
* `ask` builds one interactively, with `questions` and `host_defaults`. `options` builds one from the
  command line, and `from_existing` from an existing cluster.
* `pacemaker_config` turns a description into the resources and constraints of `cib_specs`.
  `floating_ips` has those of addresses, and `workloads/` those of applications such as SAP HANA.
* `corosync_conf`, `crm_script`, `pcs_script`, `firewall`, `host_files`, `install_script`,
  `site_requests` and `readme` write the individual files.
* `files` puts them together and checks them with hadoctor's rules; `choices` lists the findings to
  accept.
* `manifest` compares them with an earlier output folder, and `installed` with the files on a node.
* `conversion/` converts an existing configuration to other formats.
* `export/` writes the files of a running cluster."""
