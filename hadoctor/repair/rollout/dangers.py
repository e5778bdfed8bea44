"""Guards that need more than a look: the scheduler, the watchdogs, and the files that corosync reads."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.proxmox import PAUSE_HA
from hadoctor.phrase import listed
from hadoctor.probe.corosync import running
from hadoctor.probe.pacemaker import live_cib
from hadoctor.probe.pmxcfs import ha_status
from hadoctor.probe.query import ask
from hadoctor.probe.tasks import KeySummary, key_summary
from hadoctor.probe.world import World
from hadoctor.remote.route import Route
from hadoctor.repair.rollout.actions import WhileStopped
from hadoctor.repair.rollout.allowed import COROSYNC, TEXTS
from hadoctor.repair.rollout.look import View, Worlds
from hadoctor.repair.rollout.votes import TWO_NODE
from hadoctor.repair.shared_files import CONF
from hadoctor.scheduler.outcome import Outcome, at_rest, foresee
from hadoctor.scheduler.simulate import Scheduler, SchedulerError

LIMIT = 60.0
"""Seconds for the scheduler."""


class Access(NamedTuple):
    """The ways to the nodes."""

    worlds: Worlds
    routes: Mapping[str, Route]


Change = Callable[[bytes], bytes]
"""Makes the CIB as it will be."""


def planned(access: Access, view: View, changed: Change) -> Outcome | Unknown:
    """What the cluster would do next."""
    found = view.witness()
    if found is None:
        return at_rest(ClusterState(""))
    cib = live_cib(access.worlds(found[0]))
    if isinstance(cib, Unknown):
        return cib
    try:
        with Scheduler(LIMIT, access.routes[found[0]]) as scheduler:
            return foresee(scheduler, changed(cib))
    except (SchedulerError, SyntaxError) as error:
        return Unknown(str(error))


def fencing(access: Access, view: View, changed: Change = lambda cib: cib) -> Iterator[str]:
    return fenced(planned(access, view, changed))


def fenced(outcome: Outcome | Unknown) -> Iterator[str]:
    if isinstance(outcome, Unknown):
        yield f"cannot ask the scheduler: {outcome.why}"
    else:
        yield from (f"the scheduler would fence '{one}'" for one in sorted(outcome.fenced))


def watchdogs(access: Access, view: View, action: WhileStopped) -> Iterator[str]:
    if COROSYNC not in action.units:
        return
    yield from proxmox(access, view)
    for name, node in view.nodes.items():
        alone = not isinstance(node.quorum, Unknown) and TWO_NODE in node.quorum.flags
        if alone and node.disks and name not in action.nodes:
            dumps = [ask(access.worlds(name), "sbd", "-d", one, "dump") for one in node.disks]
            if 2 * sum(isinstance(one, Unknown) for one in dumps) >= len(dumps):
                yield f"the watchdog would reset {name} when it is alone: it cannot read its SBD disks"


def proxmox(access: Access, view: View) -> Iterator[str]:
    for name in view.nodes:
        status = ha_status(access.worlds(name))
        if isinstance(status, Unknown):
            yield f"cannot check the HA manager of Proxmox VE on {name}: {status.why}"
        elif status.services or any(one.state == "active" for one in status.managers):
            yield f"the HA manager of Proxmox VE is in use; do this by hand, and first {PAUSE_HA}"


def reloading(access: Access, view: View, node: str) -> Iterator[str]:
    """Each member reads its own files, and leaves the cluster if they differ."""
    members = sorted(view.partition(node))
    if len(members) != len(view.nodes[node].members) or not members:
        yield f"cannot check the membership of {node}"
    settings = running(access.worlds(node))
    if isinstance(settings, Unknown):
        yield f"{node}: {settings.why}"
        return
    key = settings.keys.get("totem.keyfile", AUTHKEY)
    for path in (CONF, *[key] * settings.encrypts):
        versions = {version(access.worlds(one), path) for one in members}
        if len(versions) > 1 or None in versions:
            yield f"{path} is not the same on {listed(members)}"


def version(world: World, path: str) -> object:
    """Equal for equal files; None if it cannot be read."""
    if path in TEXTS:
        text = world.read(path)
        return None if isinstance(text, Unknown) else text
    key = world.on_node(key_summary, path)
    return None if isinstance(key, Unknown) or key == KeySummary() else key
