"""Pacemaker's configuration as XML: `load` reads it, `schema` validates it, and `text` prints it."""
