"""A model of pcs: the configuration that its commands store.

* `load` runs the commands in order. `cib_copies` tracks the files that `-f FILE` changes, and
  `releases` chooses the release of pcs. `repeats` finds the commands that create something twice.
* `catalogue` checks a command against its forms in `forms.txt`, with `form_automaton`, and finds its
  handler. `commands/` holds the handlers, and `arguments` parses their words.
* `cib` and `corosync_conf` hold what the commands change.
* `resources`, `operations`, `roles` and `rule_elements` make the changes that several commands share.
* `output/` reads what `pcs config` prints.
* `write/` writes a configuration as pcs commands.

The forms of all releases are accepted. A command that fits none is an error, and anything else that is
not understood is listed as not checked."""
