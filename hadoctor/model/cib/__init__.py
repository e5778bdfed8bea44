"""Pacemaker's configuration as XML.

* `load` reads it, and `schema` validates it.
* `releases` knows the schemas and feature sets of each release.
* `element_copies` copies its elements."""
