"""Repairs of corosync.conf and the authkey, which must be the same on all nodes."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import Command, sh
from hadoctor.defect import RefusedReload
from hadoctor.edit import apply, set_value
from hadoctor.engine.fix import apart, checker, fix, new_errors
from hadoctor.engine.registry import chosen
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.files import CONF as SHARED
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.network import Names, Sockets
from hadoctor.facts.node.running import Difference, QuorumState, RunningMap, differences
from hadoctor.facts.node.services import Stack
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.option import Option
from hadoctor.model.options import logging, timers
from hadoctor.model.outline import outline
from hadoctor.model.reload import Needs
from hadoctor.phrase import SAME_FILE
from hadoctor.repair.disk import digest
from hadoctor.repair.planners.conf_change import (
    DRIFT,
    FAMILIES,
    NEW,
    TRIED,
    Change,
    Corrected,
    accepted,
    as_it_runs,
    changed,
    check_conf_quietly,
    copied,
    everywhere,
    is_drift,
    model_of,
    reads_it,
    spread,
)
from hadoctor.repair.planners.quorum import certified
from hadoctor.repair.planners.script import (
    fetch,
    in_effect,
    on_each,
    scp_host,
    script,
    started_with,
)
from hadoctor.repair.planners.site import Site, own_name
from hadoctor.repair.procedure import Context, Part, Procedure, Repairs, Script, repairs
from hadoctor.repair.rollout.actions import CONF, Copied, Install, Need, NewKey, Require, Start
from hadoctor.repair.step import Access, Disruption, Run
from hadoctor.source import Span
from hadoctor.syntax.tree import Section

# Reloads corosync.conf if that is harmless even when only this node has the new file.

HARMLESS = frozenset(option.path for option in (*timers.OPTIONS, *logging.OPTIONS))
"""Options that may differ between the nodes for a while. With different keys, nodes, links or
votes, a reload can split the cluster."""


@repairs(*FAMILIES, DRIFT)
def reload(
    context: Context,
    corosync: Corosync,
    running: RunningMap,
    quorum: QuorumState,
    stack: Stack | Unknown,
    site: Site,
    sockets: Sockets | Unknown,
) -> Repairs:
    found = differences(corosync, running, sockets)
    refused = [r for r in context.found if isinstance(r.finding.data, RefusedReload)]
    cures = (*filter(is_drift, context.found), *refused)
    if not cures or corosync.source.name != CONF or not reads_it(stack) or not site.complete:
        return
    text = corosync.source.data
    if context.world.read(CONF) != text or _wrong(context, corosync):
        return
    if as_it_runs(context, text, running):
        return  # The difference is a mistake in the file: `procedures/conf.py`.
    needs = needs_of(found)
    doubt = _doubt(context, corosync, found)
    shared = [one for one in found if not _harmless(one.option)]
    if needs is Needs.RELOAD and not doubt and not shared and _accepted(context, quorum):
        yield context.repair(
            "reload corosync.conf on all nodes at once",
            Run(("corosync-cfgtool", "-R"), limit=20.0),
            cures=cures,
            disruption=Disruption.RELOAD,
            risk="each node reads its own file, so compare them first (sha256 here:"
            f" {digest(corosync.source.data)[:16]}…); a reload cannot be undone",
            settle=15.0,
        )
    elif doubt or shared or needs is not Needs.RELOAD:
        yield context.procedure(
            f"decide which is right: {CONF} or the running configuration",
            "hadoctor cannot know whether this change is wanted",
            *(f"  {one}" for one in found[:5]),
            *([f"First see {doubt.code}."] if doubt else []),
            *_either(
                site, Change(text, text, needs, context.targets.corosync), doubted=bool(doubt)
            ),
            cures=cures,
        )._replace(deed=f"make {CONF} and the running configuration agree")


def _harmless(option: Option | None) -> bool:
    # An unknown key has no effect.
    return option is None or option.path in HARMLESS


def _wrong(context: Context, corosync: Corosync) -> bool:
    return any(
        one.severity is Severity.ERROR and one.finding.at.source is corosync.source
        for one in context.every
    )


def _doubt(context: Context, corosync: Corosync, found: tuple[Difference, ...]) -> Reported | None:
    """A warning about a section that the reload would change."""
    sections = {one.key.partition(".")[0] for one in found}
    for one in context.every:
        at = one.finding.at
        counts = one.severity >= Severity.WARNING and one.code.startswith(("COR", "TOT", "QUO"))
        if counts and at.source is corosync.source and sections & {*_section(corosync, at)}:
            return one
    return None


def _section(corosync: Corosync, at: Span) -> Iterator[str]:
    """The top-level section that contains a place."""
    for place in outline(corosync.document):
        node = place.node
        if isinstance(node, Section) and not place.path and node.start <= at.start < node.close_end:
            yield node.name


def _either(site: Site, change: Change, *, doubted: bool) -> Iterator[Part]:
    """hadoctor takes a file with a warning for a mistake. Any other one is wanted if all nodes have
    it, which the rollout requires."""
    if site.proxmox:
        yield sh("If it differs from {0}, only run: cp {0} {1}", site.conf, CONF)
        yield "If they are the same, reload it: corosync-cfgtool -R"
    elif site.peers:
        back = script(site, copied(site, change.corosync))
        yield "If the file is wrong, only copy it from another node."
        yield back.after_a_check() if doubted else back.after_a_decision()
        yield "If the file is right, copy it to all nodes and continue below:"
        yield "  " + on_each(site.peers, sh("scp {0} {1}:{0}", CONF, scp_host(site.peers)))
    for part in changed(site, change):
        yield part._replace(rollout=None) if doubted and isinstance(part, Script) else part


def _accepted(context: Context, quorum: QuorumState) -> bool:
    tested = check_conf_quietly(context.world, context.targets.corosync)
    return quorum.quorate and not isinstance(tested, Unknown) and tested.ok


# Corrects errors in corosync.conf: on all nodes, or with the file of another node.

_FROM_NODE = fetch((), CONF, NEW, "NODE")
_POSSIBLE = frozenset({Applicability.SAFE, Applicability.UNSAFE})


@repairs(*FAMILIES, DRIFT)
def errors(
    context: Context,
    conf: CorosyncFile,
    running: RunningMap | Unknown,
    stack: Stack,
    site: Site,
    interfaces: Interfaces | Unknown,
    identity: Identity | Unknown,
    names: Names | Unknown,
) -> Repairs:
    data = conf.source.data
    if conf.source.name != CONF or context.world.read(CONF) != data or not reads_it(stack):
        return
    if stack.corosync is None:
        found = tuple(one for one in of_file(context, conf, Severity.ERROR) if one.finding.blocks)
        if found:
            after = _proposed(context, data, found, site)
            model = model_of(after.data, context.targets)
            if model and not site.peers:
                # The nodes can only be read from the corrected file.
                own = own_name(model, interfaces, identity, names)
                others = tuple(node.label for node in model.nodes if node.label != own)
                site = site._replace(own=own, peers=others if own else ())
            yield context.procedure(
                f"restore a valid {CONF}",
                SAME_FILE,
                *_to_start(context, after, found, site),
                cures=found,
            )
    elif isinstance(running, RunningMap) and site.complete:
        yield from _while_it_runs(context, conf, running, stack, site)


def _while_it_runs(
    context: Context, conf: CorosyncFile, running: RunningMap, stack: Stack, site: Site
) -> Repairs:
    data = conf.source.data
    found = of_file(context, conf, Severity.ERROR)
    after = as_it_runs(context, data, running) or (
        fixed(context, data, found, site) if found else None
    )
    cures = after.cures(context.found) if after else ()
    if after and cures:
        # If corosync runs with other values, the other nodes may have the right file.
        other = _from_another(context, site) if after.runs else ()
        yield on_all_nodes(context, after, cures, running, stack, site, *other)
    elif found:
        yield context.procedure(
            f"correct {CONF}",
            "hadoctor cannot know the right values",
            *_from_another(context, site),
            f"If all nodes have this error, correct {site.edited} by hand.",
            cures=found,
        )


def _from_another(context: Context, site: Site) -> Iterator[Part]:
    if site.proxmox:
        yield f"If {SHARED} does not have this error, only run:"
        yield f"  cp {SHARED} {CONF}"
    elif site.peers:
        yield f"If another node has a {CONF} without this error, copy it from there:"
        yield script(site, copied(site, context.targets.corosync))
    else:
        yield "If this node belongs to a larger cluster, copy the file of another node and restart:"
        yield sh(
            "  {} && {} && systemctl stop corosync && {}", _FROM_NODE, _taken(context), site.start
        )


def of_file(context: Context, conf: CorosyncFile, least: Severity) -> tuple[Reported, ...]:
    """The findings that depend only on the text. A new file may not fix the others."""
    source = conf.source
    here = [one for one in context.found if one.finding.at.source.name == source.name]
    here = [one for one in here if one.severity >= least]
    check = checker(CONF, chosen((), ()), context.targets)
    told = {reported.code for reported in check(source.data).findings} if here else set()
    return tuple(one for one in here if one.code in told)


def _proposed(context: Context, data: bytes, found: tuple[Reported, ...], site: Site) -> Corrected:
    """With guesses only if nothing else helps."""
    after = fixed(context, data, found, site)
    return after if after.cures(found) else fixed(context, data, found, site, TRIED)


def fixed(
    context: Context,
    data: bytes,
    found: tuple[Reported, ...],
    site: Site,
    kinds: frozenset[Applicability] = _POSSIBLE,
) -> Corrected:
    """The text with the fixes of these findings, and with config_version increased if it is set."""
    # With its path, as some fixes differ on Proxmox VE.
    check = checker(site.conf, chosen((), ()), context.targets)
    wanted = {(one.code, one.severity) for one in found}
    before = check(data)
    done = fix(data, check, kinds, lambda one, _, after: (one.code, one.severity) in wanted)
    return Corrected(data, with_next_version(context, data, done.data), before, done.report)


def with_next_version(context: Context, data: bytes, after: bytes) -> bytes:
    """The changed text `after`, with a higher config_version than `data` if that has one."""
    model = model_of(data, context.targets)
    version = model.entry("totem.config_version") if model else None
    new = model_of(after, context.targets)
    entry = new.entry("totem.config_version") if new else None
    if version and version.number is not None and entry and after != data:
        after = apply(after, [set_value(entry.pair, str(version.number + 1))])
    return after


def on_all_nodes(
    context: Context,
    after: Corrected,
    cures: tuple[Reported, ...],
    running: RunningMap,
    stack: Stack,
    site: Site,
    *first: Part,
) -> Procedure:
    new = model_of(after.data, context.targets)
    change = _change(context, after, needs_of(differences(new, running) if new else ()), site)
    procedure = context.procedure(
        f"{'correct' if after.runs else 'change'} {site.conf}{'' if site.proxmox else ' on all nodes'}",
        SAME_FILE,
        *first,
        *(["If all nodes have this error, correct it on all nodes:"] if first else []),
        *(certificates := [*_certificates(context, after, stack, site)]),
        *changed(site, change),
        cures=cures,
    )
    # Another host must sign them.
    return procedure._replace(rollouts=()) if certificates else procedure


def needs_of(found: tuple[Difference, ...]) -> Needs:
    """`found`: differences between the new file and the running configuration."""
    return max([Needs.RELOAD, *(one.needs for one in found)])


def _change(context: Context, after: Corrected, needs: Needs, site: Site) -> Change:
    before, new = (model_of(text, context.targets) for text in (after.old, after.data))
    key = (new_key(new, site),) if before and new and _needs_key(before, new) else ()
    return Change(after.old, after.data, needs, context.targets.corosync, key)


def _certificates(context: Context, after: Corrected, stack: Stack, site: Site) -> Iterator[str]:
    """For a quorum device that only needs them with the new file."""
    before, new = (model_of(text, context.targets) for text in (after.old, after.data))
    tls = "quorum.device.net.tls"
    if site.device and not stack.device_certified and before and new:
        yield from certified(new, site) if new.text(tls) != before.text(tls) else ()


def _needs_key(before: Corosync, new: Corosync) -> bool:
    """Returns whether only the new file makes corosync read a key: corosync 3 does so only with knet."""
    encrypts = before.transport == "knet" or before.target.before("3.0")
    return new.crypto.on and not (before.crypto.on and encrypts)


def _to_start(
    context: Context, after: Corrected, found: tuple[Reported, ...], site: Site
) -> Iterator[Part]:
    """Corosync rejects this file. If it runs on another node, it accepts the file there."""
    if site.proxmox:
        yield f"$ diff {SHARED} {CONF}"
        yield "If they differ, use the one from Proxmox VE:"
        yield f"  cp {SHARED} {CONF} && {site.start}"
        yield f"If not, correct {site.edited} on a node that has quorum. Then copy it here as above."
        return
    if not site.every:
        yield "This file names no node. Copy the file from one where corosync runs, or from a backup:"
        yield f"  {_FROM_NODE} && {_taken(context)} && {site.start}"
        yield "If there is none, write a new one: hadoctor generate"
        return
    if site.peers:
        yield from started_with_a_copy(context, site)
    if after.cures(found):
        change = everywhere(site, _change(context, after, Needs.FULL_STOP, site))
        if all(one.finding.fix and one.finding.fix.applicability in _POSSIBLE for one in found):
            yield "If it runs on no node, change the file on all nodes:"
            yield change
            yield from _beside_running_nodes(context, after, site)
        else:
            yield "If it runs on no node, this change is probably right. Check it, then change all nodes:"
            yield change.after_a_decision()
        return
    yield f"If it runs on no node, correct {CONF} here:"
    yield from dict.fromkeys(
        f"  line {one.finding.at.line}: {one.finding.fix.title}" for one in found if one.finding.fix
    )
    yield "Then copy it to all nodes and start them:"
    yield spread(site, context.targets.corosync)


def _beside_running_nodes(context: Context, after: Corrected, site: Site) -> Iterator[Part]:
    """Nodes that started before the mistake was made keep running, if the gate finds that the
    corrected file fits their settings."""
    change = _change(context, after, Needs.NOTHING, site)
    if site.peers and not change.first:
        own = (site.own,)
        actions = Require(Need.DOWN, own), change.on(site), Start(own, site.units)
        yield Script((), script(site, *actions).rollout)


def started_with_a_copy(context: Context, site: Site) -> tuple[str, Script]:
    return (
        "If corosync runs on another node, copy the file from there:",
        script(site, *started_with(site, copied(site, context.targets.corosync))),
    )


def _taken(context: Context) -> Command:
    return sh("{} && mv {} {}", accepted(NEW, context.targets.corosync), NEW, CONF)


# Corosync's key must be the same on all nodes: a node with a different key is not in the cluster.

SECRET = Access(0o400)


@repairs("SEC005", "SEC006")
def broken_key(context: Context, corosync: Corosync, stack: Stack, site: Site) -> Repairs:
    """The key is missing or truncated on this node. Nodes on which corosync runs have it."""
    if site.peers and not _path(corosync).endswith("/"):
        yield context.procedure(
            "copy the key from another node",
            "the key must come from another node",
            *_replaced(corosync, stack, site),
        )


def _replaced(corosync: Corosync, stack: Stack, site: Site) -> Iterator[Part]:
    copy = Install((site.own,), _path(corosync), Copied(site.peers), access=SECRET)
    if stack.corosync is not None:
        yield script(site, copy)
        return
    yield script(site, *started_with(site, copy))
    yield "If no other node has a usable key, create one for all:"
    down, start = Require(Need.DOWN, site.nodes), Start(site.nodes, site.units)
    yield script(site, down, new_key(corosync, site), start)


@repairs("SEC007")
def weak_key(context: Context, corosync: Corosync, site: Site) -> Repairs:
    """This can wait until all nodes are online."""
    if not site.complete:
        return
    # Tested: corosync 3.1.7 reads the key again at a reload, without losing a member.
    reload = corosync.transport == "knet" and corosync.target.since("3.1")
    applied = in_effect(site, Needs.RELOAD if reload else Needs.FULL_STOP, new_key(corosync, site))
    yield context.procedure(
        "create a new key for all nodes",
        "all nodes need it at the same time",
        script(site, Require(Need.MEMBERS, site.nodes), *applied),
    )


def new_key(corosync: Corosync, site: Site) -> Install:
    return Install(site.nodes, _path(corosync), NewKey(site.nodes[0]), access=SECRET)


def _path(corosync: Corosync) -> str:
    return corosync.text("totem.keyfile") or AUTHKEY


# Improvements of corosync.conf. They can wait, so they come last, and only if nothing is broken.

_NOW = ("RUN", "FW")
"""Codes of rules about the present state, not about the configuration."""


@repairs(*FAMILIES, *_NOW)
def improvements(
    context: Context, conf: CorosyncFile, running: RunningMap, stack: Stack, site: Site
) -> Repairs:
    found = of_file(context, conf, Severity.INFO)
    if found and _may_change(context, conf, stack, site):
        after = fixed(context, conf.source.data, found, site)
        if cures := after.cures(found):
            yield on_all_nodes(context, after, cures, running, stack, site)


@repairs(*FAMILIES, *_NOW, upgrade=True)
def before_upgrade(
    context: Context,
    conf: CorosyncFile,
    running: RunningMap,
    stack: Stack,
    site: Site,
) -> Repairs:
    """All edits in one change, as each change may need a restart."""
    data = conf.source.data
    cures = tuple(apart([one for one in context.found if one.finding.at.source.data == data]))
    if not cures or not _may_change(context, conf, stack, site):
        return
    edits = [edit for cure in cures if cure.finding.fix for edit in cure.finding.fix.edits]
    new = with_next_version(context, data, apply(data, edits))
    # Today's release accepts each fix, but they were not tried together.
    check = checker(site.conf, chosen((), ()), context.targets)
    after = Corrected(data, new, check(data), check(new))
    if not new_errors(after.before, after.after):
        yield on_all_nodes(context, after, cures, running, stack, site)


def _may_change(context: Context, conf: CorosyncFile, stack: Stack, site: Site) -> bool:
    """Only if the cluster needs nothing else."""
    broken = any(
        one.severity is Severity.ERROR
        if one.finding.at.source is conf.source
        else one.severity >= Severity.WARNING and one.code.startswith(_NOW)
        for one in context.every
    )
    if broken or not site.complete or not reads_it(stack):
        return False
    return conf.source.name == CONF and context.world.read(CONF) == conf.source.data
