"""The language of the crm shell (crmsh).

* `load` builds the configuration that `crm configure load` would store, and reports what it would
  reject.
* `session` extracts the statements from pasted terminal sessions. `levels` checks the words of
  the other commands.
* `reading` turns each statement into a CIB element. `dialect` has the differences between releases.
* `assembly` combines these elements into `objects`, whose kinds are in `object_kinds`. It uses
  `statement_ids`, `ids`, `members`, `merging` and `parameter_names`. `implied_levels` gives the short
  form of fencing levels its nodes.
* `commit_checks` and `crashes` find the objects that the shell does not store, and
  `misread_keywords` the keywords that it takes for names. `deciding_words` finds the errors that no
  variable in another word can cure.
* `dump` prints a configuration as `crm configure show` does."""
