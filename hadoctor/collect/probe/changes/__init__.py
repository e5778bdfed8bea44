"""Finds what has changed on a node, and when its problems began. This runs after all other probes, and
only if they show trouble (`collect/probe/node.py`).

* `search` puts the fact `Changes` together.
* `files` finds the changed files, and `dependencies` knows the files and units that each resource uses.
* `cib` finds the changes to the CIB, and `logged` those that the logs show.
* `onsets` finds when each current problem began.
* `origins` finds since when each temporary setting or orderly stop has been in effect, and who made it.

The search sees package updates, boots, steps of the clock, restarts of units and the commands that were
run with sudo. It does not see files on network file systems, any but the latest change to a file, or the
single steps between two stored versions of the CIB. The earlier copy with which a file is compared, such as
a `.bak`, may be several edits old.
"""
