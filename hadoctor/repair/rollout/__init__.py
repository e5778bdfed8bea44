"""Carries out a change on several nodes (`repair.rollout`), and finishes or undoes an interrupted one.

* `run` is the interface, and `preview` says beforehand what will happen.
* `crew` holds the connections and locks of all nodes.
* `record` is what every node stores about a run, `stored` reads it without a lock, and `allowed` limits
  what a run may contain.
* `tasks` numbers the actions, and derives those that undo them. `walk` executes them, with `files`,
  `units` and `settings`.
* `look` is the state of the cluster before each action, `guards` and `votes` judge it, `foresight`
  does so for a whole rollout, and `waiting` repeats it.
* `agent`, `store` and `rescue` run on the nodes, under Python 3.6.
"""
