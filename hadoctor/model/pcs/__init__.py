"""What pcs stores for its commands.

* `load` runs the commands in order, and `commands/` has a module for each of their topics.
* `catalogue` finds the function for a command, `copies` follows `-f FILE`, and `releases` chooses
  the targets.
* `cib` is the configuration that they change, and `arguments` takes their words apart.

Commands are read tolerantly: the forms of all releases are accepted, and what is not understood is
listed as not checked.
"""
