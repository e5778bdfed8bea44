"""Plans repairs and procedures, with a module for each topic in `node_plan.MODULES`.

`systemd` has steps for them, and `across_nodes` plans with the facts of all nodes.

In a procedure, a line that begins with `$ ` is safe to paste: it first checks its requirements, and
changes nothing if they are not met. A command without `$` is only right if a human has checked the
condition in the line above it."""
