"""Compares two versions of a Pacemaker configuration.

* `parts` treats a configuration as named objects with parts, which can be compared and mixed.
* `edits` splits the difference into edits that can be made one by one.
* `descriptions` describes an edit, and finds its place in the text.
* `drift` compares a cluster with a file by their meaning, for which `normal_form` rewrites both.
  `pcs_gaps` knows what `pcs config` does not print.
* `records` finds what the cluster and its agents write, and `states` what an operator has set."""
