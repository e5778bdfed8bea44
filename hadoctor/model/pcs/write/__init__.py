"""Writes a configuration as pcs commands. Anything that pcs has no command for becomes XML for
cibadmin.

* `configuration` is the entry point.
* `expansion` replaces what pcs does not support, such as templates.
* `resources`, `constraints`, `rules` and `cluster` write the sections.
* `step` defines the steps, and checks that pcs cannot mistake a name for an option."""
