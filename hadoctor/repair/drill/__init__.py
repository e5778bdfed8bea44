"""The failover drill: put a node of a running cluster on standby, measure the outage, and bring it back.

* `guard` refuses a drill that could do harm; `preview` shows what Pacemaker's scheduler expects.
* `run` does it step by step: `standby` is the only change (a repair, with its journal and timer), `settle`
  waits for the cluster, `poll` measures with `icmp` how long an address does not answer.
"""
