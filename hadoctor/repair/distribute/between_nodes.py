"""Rollouts that can only be planned with the facts of all nodes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.facts.interfaces import Interfaces, Local
from hadoctor.facts.kinds import SbdFile
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.routes import Route
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.stack import Stack
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import parse
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.context import symptoms_of
from hadoctor.repair.distribute.copies import Host, conf_versions, key_versions
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.procedures.actions import emptied
from hadoctor.repair.procedures.authkey import SECRET
from hadoctor.repair.procedures.sbd_timeouts import levelled
from hadoctor.repair.procedures.script import rollout
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import (
    Action,
    Copied,
    Execute,
    Install,
    Need,
    Require,
    Start,
    WhileStopped,
)

_DOWN = ("RUN017", "RUN018", "RUN020", "RUN021")
"""A daemon is not running."""
_OLD_SETTINGS = ("CLU025", "CLU029")
"""The daemons of the nodes reject each other."""


def procedures(findings: Sequence[Reported], hosts: Sequence[Host]) -> list[Procedure]:
    """They only have a title and a rollout, and come before the repairs of single nodes.
    `findings`: those of the whole cluster."""
    causes = [one for one in findings if not one.follows_from and one.severity > Severity.INFO]
    makers = (_netmasks, _two_keys, _restarts, _start, _outdated, _watchdogs)
    return [one for make in makers for one in make(causes, hosts) if one.rollouts]


def _outdated(causes: list[Reported], hosts: Sequence[Host]) -> Iterator[Procedure]:
    """All nodes have the same Pacemaker, but some have not restarted it since the upgrade."""
    cures = [one for one in causes if one.code == "RUN034"]
    known = [one.facts.get(Identity) for one in hosts]
    installed = {one.pacemaker if isinstance(one, Identity) else "" for one in known}
    if cures and len(installed) == 1 and all(installed):
        site = Site.derived(hosts[0].facts)
        if len(hosts) == len(site.nodes) and site.can_spare_a_node:
            restarts = (emptied(site, node) for node in site.nodes)
            title = "restart the cluster on one node after the other"
            yield _procedure(title, cures, site, Require(Need.MEMBERS, site.nodes), *restarts)


def _watchdogs(causes: list[Reported], hosts: Sequence[Host]) -> Iterator[Procedure]:
    cures = [one for one in causes if one.code == "CLU019"]
    if not cures:
        return
    site, pacemaker = Site.derived(hosts[0].facts), hosts[0].facts.get(Pacemaker)
    found = {Site.derived(one.facts).own: one.facts.get(SbdFile) for one in hosts}
    files = {node: one.sbd for node, one in found.items() if isinstance(one, SbdFile)}
    if isinstance(pacemaker, Pacemaker) and files.keys() == {*site.nodes}:
        title = "give all nodes the longest SBD_WATCHDOG_TIMEOUT"
        yield _procedure(title, cures, site, *levelled(site, pacemaker, files))


def _start(causes: list[Reported], hosts: Sequence[Host]) -> Iterator[Procedure]:
    """Together: a node that starts alone has no quorum, or fences the others."""
    stacks = [one.facts.get(Stack) for one in hosts]
    down = all(isinstance(one, Stack) and one.corosync is None for one in stacks)
    cures = [one for one in causes if one.code in _DOWN]
    other = any(one.severity is Severity.ERROR and one not in cures for one in causes)
    if hosts[1:] and down and cures and not other and _same_files(hosts):
        site = Site.derived(hosts[0].facts)
        actions = Require(Need.DOWN, site.nodes), Start(site.nodes, site.units)
        yield _procedure("start the cluster on all nodes", cures, site, *actions)


def _two_keys(causes: list[Reported], hosts: Sequence[Host]) -> Iterator[Procedure]:
    """Of two nodes neither has a majority, but the one without quorum has nothing to lose."""
    cures = [one for one in causes if one.code == "CLU002"]
    quorate = [one for one in hosts if one.quorate]
    if not cures or len(hosts) != 2 or len(quorate) != 1 or len(conf_versions(hosts)) != 1:
        return
    usable = all(not one.defect for one in key_versions(hosts))
    site, key = Site.derived(quorate[0].facts), quorate[0].key
    if usable and key is not None and len(site.peers) == 1 and site.missing:
        copy = Install(site.peers, key.path, Copied((site.own,)), access=SECRET)
        actions = Require(Need.OUTSIDE, site.peers), WhileStopped(site.peers, site.units, (copy,))
        yield _procedure(f"give {site.peers[0]} the key of {site.own}", cures, site, *actions)


def _restarts(causes: list[Reported], hosts: Sequence[Host]) -> Iterator[Procedure]:
    """The files are right, but a node that is alone started before they were."""
    cures = [one for one in causes if one.code in _OLD_SETTINGS]
    blamed = {name for one in cures for name in one.on}
    for host in hosts if blamed and _same_files(hosts) else ():
        running = host.facts.get(RunningMap)
        alone = isinstance(running, RunningMap) and len(running.joined) == 1
        # A node with quorum may run the services.
        if host.name in blamed and alone and not host.quorate:
            site = Site.derived(host.facts)
            actions = Require(Need.OUTSIDE, (site.own,)), WhileStopped((site.own,), site.units)
            yield _procedure(f"restart the cluster on {host.name}", cures, site, *actions)


def _netmasks(causes: list[Reported], hosts: Sequence[Host]) -> Iterator[Procedure]:
    """An address has no network. That of the other end of the link contains it."""
    for host in hosts:
        for one in causes:
            route = one.finding.data
            if one.code != "NET027" or not isinstance(route, Route) or route.forbidden:
                continue
            own = _local(host, route.own)
            theirs = next(filter(None, (_local(other, route.peer) for other in hosts)), None)
            if own and theirs and _lacks_the_netmask(own, theirs):
                yield _with_netmask(one, own, theirs.length, Site.derived(host.facts))


def _lacks_the_netmask(own: Local, theirs: Local) -> bool:
    if own.literal.family != 4 or not theirs.length < own.length == 32:
        return False
    return not (own.literal.value ^ theirs.literal.value) >> (32 - theirs.length)


def _with_netmask(finding: Reported, own: Local, length: int, site: Site) -> Procedure:
    """The address is never missing: IPv4 allows it twice, with different lengths."""

    def command(verb: str, bits: int) -> tuple[str, ...]:
        return "ip", "address", verb, f"{own.literal}/{bits}", "dev", own.interface

    return _procedure(
        f"give {own.literal} on {site.own} the netmask /{length} until the next reboot",
        [finding],
        site,
        Execute((site.own,), command("replace", length), command("del", length)),
        Execute((site.own,), command("del", own.length), command("replace", own.length)),
    )


def _local(host: Host, address: str) -> Local | None:
    interfaces = host.facts.get(Interfaces)
    return interfaces.own(parse(address)) if isinstance(interfaces, Interfaces) else None


def _same_files(hosts: Sequence[Host]) -> bool:
    return len(conf_versions(hosts)) == 1 and len(key_versions(hosts)) <= 1


def _procedure(title: str, cures: list[Reported], site: Site, *actions: Action) -> Procedure:
    made = rollout(site, *actions)
    return Procedure(title, symptoms_of(tuple(cures)), "", (), rollouts=(made,) if made else ())
