"""Reads the description of a new cluster from TOML.

* `cluster` is the entry point. `nodes`, `addresses`, `fencing` and `versions` read its tables.
* `values` validates single values and collects the errors, which `toml_positions` locates."""
