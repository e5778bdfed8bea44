"""Writes a configuration as pcs commands. What pcs has no command for becomes XML for cibadmin.

`steps` is the entry point. `expand` removes what pcs does not know, such as templates; `step` has
the results and the checks that keep a name from becoming an option; the other modules each write
some sections of the CIB.
"""
