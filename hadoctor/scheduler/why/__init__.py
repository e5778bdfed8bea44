"""Explains why a resource or node is in its state: changes a copy of the CIB, and asks the scheduler again.

A goal is a wanted state, such as "'web' runs on alpha". An obstacle is something in the CIB, such as a
ban, that may keep the cluster from reaching it. A claim is the statement to explain, such as "'web' is
stopped".

* `resource` and `node` describe a state, and choose the goals that explain it. `claims` completes their
  answers. `without_scheduler` answers if crm_simulate is missing.
* `answer` has the types. `goals` says when a goal is reached, and `reasons` orders the factors of a reason.
* `obstacles/` lists what may defeat a goal, with the commands that remove it.
* `search` finds the obstacles that matter, and checks their remedies. `simulator` runs its simulations.
* `down_reasons` searches for many stopped resources at once."""
