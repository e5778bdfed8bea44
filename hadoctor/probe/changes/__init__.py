"""What has changed on a node, and when its problems began. It is asked after all other probes, and
only if they show trouble (`probe/trouble.py`).

`run` joins the changes of `files`, of the `cib` and in the logs (`logged`) with the `onsets`. `uses`
knows the files and units of each resource. `origins` dates maintenance, standby, bans and orderly stops.
"""
