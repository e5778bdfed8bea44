"""Adds hints to the causes on what people and programs have changed.

* `changes` is the entry point.
* `origins` says who set a state that may be deliberate, and when.
* `suspects` selects the recent changes that may have caused a problem. `change_groups` first joins those
  that belong together.

A hint is not proof, as often only the timing links it to the problem. So hints do not affect the exit code,
and the weaker ones appear only with `-v`.
"""
