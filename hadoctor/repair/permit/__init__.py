"""Decides which jobs may run.

* `permissions` has a row for each command line. `needs` says when to ask for ssh, and what can wait.
* `consent` reads the options, and `plan_consent` asks a person, who sees the `cautions`.
* The `operator` is that person or script, and is told the `events`."""
