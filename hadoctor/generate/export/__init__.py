"""Exports a running cluster to files without secrets, for `hadoctor show files`.

* `export` is the entry point, and `result` defines what it returns and raises.
* `nodes` reads the nodes, and chooses the corosync.conf and the CIB to export.
* `configuration` leaves out the CIB's secrets, records and temporary states.
* `pacemaker_file` writes the rest with `crm_file` or `xml_file`, and checks that it reads back.
  `corosync_file` writes corosync.conf. All three update an existing file with the helpers in `layout`.
* `directory` reads and writes the files, and `review` finds their free text."""
