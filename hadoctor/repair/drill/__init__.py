"""Tests a failover.

`drill_start` lets a `drill` begin, with `drill_permission`. `drill_wait` and `drill_aftermath` watch the
move, and `drill_return` brings back what does not work on its new node. `drill_failures` finds the failures
that the drill must clear. `drill_outcome` has the result. With --on, `remote_poller` measures.
`drill_rollback` ends the standby. `drill_guard` lets the node in standby recover if the drill's own node
fails."""
