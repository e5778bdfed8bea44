"""Carries out a change on several nodes, and finishes or undoes an interrupted one.

* `actions` is the change as data, and `allowed` limits what it may contain.
* `run` is the interface, and `record` is what every node stores about a run.
* `tasks` numbers the actions, and derives those that undo them. `walk` executes them with `steps`,
  while `watch` polls the cluster and passes each step through the gate.
* `store` and `rescue` run on the nodes, under Python 3.6.
"""
