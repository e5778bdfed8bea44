"""Builds the configurations that vendors prescribe for their applications: `drbd_postgresql`, `sqlserver`,
`hana` and `s4hana`.

Each workload has a function that reads its table in the description and returns a `Workload`, or None
after an error that prevents building one. `WORKLOADS` in `reading/cluster.py` lists these functions.
`table`, `promotable` and `sap` have what the workloads share."""
