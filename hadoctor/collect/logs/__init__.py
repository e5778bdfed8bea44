"""Reads logs from files, folders, bundles, saved facts, standard input and running nodes.

* `files` and `live` are the two sources. Each gives a `Logs`.
* `dating` gives the lines their years and time zones, and `by_node` sorts them and turns them into
  events.
* `passwords` masks the secrets in them, and `advice` explains why an input is no readable log.
* `period` parses `--since` and `--until`."""
