"""Plans repairs and procedures, with a module for each topic in `node_plan.MODULES`.

The other modules help them: `context`, `cluster_context` and `sound_peers` have their arguments,
`systemd` has steps, and `restarts`, `conf_change` and `conf_drift` build changes. `script` turns actions
into a rollout, which hadoctor can run, and with `shell_writer`, `remote_shell` and `sed` into lines for a
human.

In a procedure, a line that begins with `$ ` is safe to paste: it first checks its requirements, and
changes nothing if they are not met. A command without `$` is only right if a human has checked the
condition in the line above it."""
