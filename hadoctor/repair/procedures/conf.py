"""Corrects errors in corosync.conf: on all nodes, or with the file of another node."""

from collections.abc import Iterator

from hadoctor.command import Command, sh
from hadoctor.edit import apply, set_value
from hadoctor.engine.fix import checker, fix
from hadoctor.engine.registry import chosen
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.drift import Difference, differences
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.names import Names
from hadoctor.facts.node.proxmox import CONF as SHARED
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.stack import Stack
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.reload import Needs
from hadoctor.phrase import SAME_FILE
from hadoctor.repair.context import Context, Part, Repairs, Script, repairs
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.procedures.actions import started_with
from hadoctor.repair.procedures.authkey import new_key
from hadoctor.repair.procedures.conf_text import (
    DRIFT,
    FAMILIES,
    TRIED,
    Corrected,
    as_it_runs,
    model_of,
    reads_it,
)
from hadoctor.repair.procedures.device import certified
from hadoctor.repair.procedures.new_conf import (
    NEW,
    Change,
    accepted,
    changed,
    copied,
    everywhere,
    spread,
)
from hadoctor.repair.procedures.on_nodes import fetch
from hadoctor.repair.procedures.script import script
from hadoctor.repair.procedures.site import Site, own_name
from hadoctor.repair.rollout.actions import CONF, Need, Require, Start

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
                others = tuple(one.label for one in model.nodes if one.label != own)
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
    told = {one.code for one in check(source.data).findings} if here else set()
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
    """Whether only the new file makes corosync read a key: corosync 3 does so only with knet."""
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
