"""The chaos test draws a cluster, its faults and a repair or a drill from a seed. `judge` watches the
repair and its undo, or the drill. A repair also meets a difference of `dormant`, a firewall that shuts the
clients out, or an administrator's half-finished rescue. It runs in a script, on a terminal, or on the
terminal of each node without ssh. Some repairs instead meet the `failures` of Redis and of a file system,
and must keep all confirmed `writes`.

    python -m tests.lab.chaos 1 150 --jobs 6 --logs FOLDER    # as root
    python -m tests.lab.chaos 1 150 --list                    # only shows what the seeds draw
    python -m tests.lab.chaos 1 150 --only databases          # only the failed resources

A seed fixes what is drawn, but not the timing of the cluster. A change to `draw` gives the seeds other
meanings, so check those of `test_chaos.py` afterwards.
"""
