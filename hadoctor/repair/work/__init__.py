"""Changes as data.

* A repair of one node has `step`s, such as a `cib_patch`, which `cib_commands` prints. A commit has the
  `cib_fingerprint` of the cluster for which it was planned.
* A rollout changes several nodes. Its `actions` are numbered as `tasks`, and limited by the `allowlist`.
* A `procedure` is for a person. `file_copy`, `standby` and `cleanups` build commands.
* `step_events` says what a step can set off, and `refusal` why it is not made."""
