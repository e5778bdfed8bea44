"""What runs on a remote node: in memory, as root, with only the standard library of Python 3.6.

`loader` receives the modules, `server` calls the functions of an agent, and `wire` is the format
of the messages. `questions` is the agent for the probes; it reads the kernel with `probe.procfs`, and
removes secrets with `util.masking`. `simulations` is the agent that runs crm_simulate.

These modules, and all that they import, may use any annotation and `functools.cache`, but otherwise only
Python 3.6. A program with `facts.serialize` may also have aliases of types.
"""
