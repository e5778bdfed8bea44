"""Typed views of configurations, as the daemons read them.

For corosync.conf:

* `cmap` is the map of keys that corosync stores.
* `corosync` is the effective configuration, with its `links` and `votes`. It also edits a file by key.
* `address` parses one address; `addresses` computes networks and lists the addresses of a file.
* `options` lists all options and those of each release, with the types in `option`.
* `outline` walks the syntax tree; `invalid_text` finds names and values that corosync cannot use.
* `clusters` groups and compares several files; `reload` says what a change needs to take effect.

For Pacemaker:

* `cib`, `crm` and `pcs` read the three notations, and report errors with the types in `refusal`.
* `pacemaker` is the effective configuration; `versions` compares two versions of it.

For the host, there are `distributions`, `firewall` and `host_files`. `redaction` hides secrets in
findings."""
