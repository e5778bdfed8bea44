"""Finds out what clustered services listen on, and how long they are silent in a drill, which is a
failover test that puts a node on standby and brings it back.

* `services` is the probe for the services that run on this node.
* `pollers` measures how long an address or a port does not answer.
* `meter` chooses the addresses and ports of a drill, and reports their outages."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.outage.services import running_services
from hadoctor.facts.node.running_services import RunningServices

PROBES = (Probe(RunningServices, "running services", running_services),)
