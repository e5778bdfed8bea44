"""Decides which jobs may run.

* `permissions` has a row for each command line. `needs` says when to ask for ssh, and what can wait.
  `job_choice` keeps one job for each finding, and `outage_order` orders them during an outage.
* `job_consent` answers for one job. `consent` reads the options, and `plan_consent` asks a person, who sees
  the `cautions`.
* A `saved_plan` is a person's answer in a file. `accepted_work` says what either kind of answer covers.
* The `operator` is that person or script, and is told the `events`."""
