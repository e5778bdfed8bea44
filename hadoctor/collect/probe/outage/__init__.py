"""Finds out what clustered services listen on, whether they answer, and how long they are silent in a drill,
which is a failover test that puts a node on standby and brings it back.

* `services` is the probe for the services that run on this node.
* `requests` makes the request of a client to each service, at the address that `instance_addresses` finds.
* `pollers` measures how long an address or a port does not answer.
* `meter` chooses the addresses and ports of a drill, and reports their outages."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.outage.requests import probe_requests
from hadoctor.collect.probe.outage.services import IPVS_SERVICES, running_services
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.node.running_services import RunningServices

PROBES = (
    Probe(RunningServices, "running services", running_services),
    Probe(Requests, "requests", probe_requests, is_intrusive=True),
)
READS = (IPVS_SERVICES,)
"""The commands and files that these probes may read: see `declarations`."""
