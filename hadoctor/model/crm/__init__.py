"""The language of the crm shell (crmsh).

* `load` does everything that `crm configure load` does, and reports everything that it rejects.
* `session` extracts the statements from pasted terminal sessions.
* `reading` turns each statement into a CIB element.
* `objects` defines the kinds of objects, and the differences between releases of the shell.
* `ids` generates and assigns ids.
* `merging` puts members into their groups and clones, and options into their sets.
* `dump` prints a configuration as `crm configure show` does."""
