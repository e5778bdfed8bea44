"""Small tools that know nothing about clusters.

* `secrets` finds and hides secrets, with `secret_names`, `secret_values`, `secret_phrases`,
  `secret_arguments` and `known_passwords`. `masks` applies them to what leaves a node.
* `safe_write`, `permissions`, `package_files`, `encoding` and `toml` are for files, and `formats` has the
  versions of the stored formats.
* `processes`, `sandbox`, `signals` and `memory` are for processes.
* `certificates` reads X.509 certificates.
* `edit_distance` measures how much two words differ."""
