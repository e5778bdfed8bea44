"""Declares the probes for what this host is, and what runs on it.

* `host` finds its names, its platform and its installed releases.
* `daemons` finds the running daemons of the cluster."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.identity.daemons import stack
from hadoctor.collect.probe.identity.host import identity
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import (
    Stack,
)

IDENTITY_PROBES = (Probe(Identity, "host", identity, runs_on_bundles=True),)
"""Also run by `node.probe_configurations`, which needs only a few of the probes."""


PROBES = (
    *IDENTITY_PROBES,
    Probe(Stack, "daemons", stack, runs_on_bundles=True),
)


READS = (
    "/(?:usr/lib/os-release|etc/(?:os-release|hostname|iscsi/initiatorname.iscsi))",
    "/proc/sys/kernel/(?:hostname|osrelease)",
    *("corosync -v", "pacemakerd --version", "systemd-detect-virt"),
    *("dpkg-query -W -f .*", "rpm -q --qf .*"),
)
"""The commands and files that these probes may read: see `declarations`."""
