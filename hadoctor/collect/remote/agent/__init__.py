"""The code that runs on a remote node: in memory, as root, with only the standard library of Python 3.6.

* `loader` loads the modules that were sent.
* `server` calls the functions of an agent. `facts.wire` is the format of its messages.
* `questions` is the agent for the probes. It masks secrets with `util.masks`, and the results of tasks as
  `task_masking` says.
* `simulations` is the agent that runs crm_simulate.
* `plugs` is the agent that asks fence devices for their status.

These modules, and all that they import, may use any annotation and `functools.cache`, but otherwise only
Python 3.6. If `facts.serialize` is among the modules that are sent, they may also have type aliases in modern
syntax, because `loader` then rewrites those."""
