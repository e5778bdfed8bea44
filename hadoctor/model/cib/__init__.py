"""Pacemaker's configuration as XML: `load` reads it, and `schema` validates it."""
