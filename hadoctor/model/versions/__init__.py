"""Compares two versions of a Pacemaker configuration.

* `parts` treats a configuration as named objects with parts, which can be compared and mixed.
* `edits` splits the difference into edits that can be made one by one.
* `descriptions` describes an edit, and finds its place in the text. `contrasts` names the
  values that differ.
* `drift` compares a cluster with a file by their meaning, for which `normal_form` rewrites both.
  `pcs_gaps` knows what `pcs config` does not print.
* `records` finds what the cluster and its agents write, and `states` what an operator has set.
* `wanted` builds the configuration that a cluster gets from a file, with `wanted_masks`, `separate_edits`,
  `in_place` and `wanted_refusals`. `removal` stops resources before they leave, and `reversal` takes a
  change back. `wanted_conf` builds the corosync.conf that a cluster gets."""
