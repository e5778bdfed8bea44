"""Typed views of configurations, as the daemons read them.

For one corosync.conf:

* `cmap` is the map of keys that corosync stores, and `corosync` the effective configuration.
* Its parts are `nodelist`, `links`, `encryption`, `totem_timers`, `log_settings`, `votes` and
  `qdevice`. `vote_counting` counts the votes of a partition, and `qnetd_host` finds a node that runs qnetd.
* `address`, `networks` and `c_numbers` parse values; `address_uses` lists the addresses of a file.
* `options` lists all options and those of each release, with the types in `option`.
* `outline` walks the syntax tree. `invalid_names`, `invalid_values` and `stray_characters` find text
  that corosync cannot use, and `line_faults` merges the findings.
* `key_edits` changes a file, and `conf_writer` writes one.

For several of them:

* `clusters` groups the files, and `setting_differences` compares those of one cluster.
* `address_claims` and `address_clashes` find the addresses that two clusters use.
* `reload` says what a change needs to take effect.

For Pacemaker:

* `cib`, `crm` and `pcs` read the three notations, and report errors with the types in `refusal`.
* `pacemaker` is the effective configuration; `versions` compares two versions of it.

For all notations, `public` says which values a report may show, and `mask` which ones a file leaves to the
cluster.

For the host, there are `distributions`, `cloud_platforms`, `firewall`, `boot_mounts`, `hosts_file` and
`listen_addresses`. `redaction` hides secrets in findings."""
