"""Finds the local settings that keep a cluster daemon from starting, and the steps that remove them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.collect.probe.world import World, is_absent
from hadoctor.facts import Unknown
from hadoctor.facts.node.services import Service, Services, unit_of
from hadoctor.model.distributions import settings_files
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.failed_before import unchanged_since_failed_start
from hadoctor.repair.plan.healthy_peers import HealthyPeers, Peer
from hadoctor.repair.work.step import WriteFile

_OPTIONS_LINE = re.compile(r"(?m)^[ \t]*COROSYNC_OPTIONS=.*")
_OTHER_CONF = re.compile(
    r"(?m)^[ \t]*(?:(?:COROSYNC_)?OPTIONS=.*-[ft]*c *|COROSYNC_MAIN_CONFIG_FILE=[\"']?)(/[\w./+@-]*)"
)
_NEEDS_PATH = "ConditionPathExists="


class StartOverride(NamedTuple):
    """A setting with which the start of a unit fails."""

    why: str
    removal: WriteFile | None
    """None if hadoctor must not remove it."""
    explains_log: bool = False
    """Whether the complaint in the unit's log is about this setting, and so ends with it."""


def start_overrides(world: World, unit: Service, peers: HealthyPeers) -> Iterator[StartOverride]:
    if unit.name == "corosync":
        yield from _missing_conf(world)
    for path in unit.drop_ins:
        data = world.read(path) if path.startswith(("/etc/", "/run/")) else None
        # hadoctor's own drop-ins only order the start.
        if data is None or (isinstance(data, bytes) and data.startswith(b"# hadoctor:")):
            continue
        text = "" if isinstance(data, Unknown) else data.decode("latin-1")
        if why := _why_suspect(world, unit, path, text):
            had_other_cause = unit.retest is not None and unit.retest.holds is False
            removable = bool(text) and _is_plain_file(world, path) and not had_other_cause
            # A drop-in with which another node runs the daemon is wanted, and is hardly the cause.
            if removable and peers.agreed(partial(_runs_with, unit.name, path, text)) is None:
                removal = WriteFile(path, text.encode("latin-1"), None)
                yield StartOverride(why, removal, _runs_missing_program(world, unit, text))
            else:
                yield StartOverride(why, None)


def _why_suspect(world: World, unit: Service, path: str, text: str) -> str:
    if unit.has_bad_setting:
        return f"systemd cannot load {unit.name}.service"
    if unit.blockers and unit.blockers[0].unit in text and unit.blockers[-1].state == "not-found":
        return f"{unit.name} {unit.blocker_phrase}"
    needed = unit.unmet_setting.removeprefix(_NEEDS_PATH)
    if needed.startswith("/") and unit.unmet_setting in text and is_absent(world, needed):
        return f"{path} lets {unit.name} start only if {needed} exists"
    if _runs_missing_program(world, unit, text):
        return f"{path} runs {unit.failed_command}, which does not exist"
    if unit.active_state == "failed" and unchanged_since_failed_start(world, unit):
        return f"{unit.name} failed to start with {path}, and no setting has changed since"
    return ""


def _runs_missing_program(world: World, unit: Service, text: str) -> bool:
    program = unit.failed_command
    return program.startswith("/") and program in text and is_absent(world, program)


def _runs_with(name: str, path: str, text: str, peer: Peer) -> bool | None:
    unit = unit_of(peer.facts.get(Services), name)
    runs = unit is not None and unit.active_state == "active" and path in unit.drop_ins
    return (runs and peer.world().read(path) == text.encode("latin-1")) or None


def _is_plain_file(world: World, path: str) -> bool:
    state = world.stat(path)
    return not isinstance(state, Unknown) and state.kind == "file"


def _missing_conf(world: World) -> Iterator[StartOverride]:
    for path in settings_files("corosync"):
        data = world.read(path)
        if isinstance(data, Unknown):
            continue
        lines = list(_OTHER_CONF.finditer(data.decode("latin-1")))
        if lines and is_absent(world, lines[-1][1]):
            why = f"{path} tells corosync to read {lines[-1][1]}, which does not exist"
            yield StartOverride(why, _comment_out(world, path, lines[-1]), explains_log=True)


def _comment_out(world: World, path: str, line: re.Match[str]) -> WriteFile | None:
    if not _is_plain_file(world, path):
        return None
    text = line.string
    after = f"{text[: line.start()]}# hadoctor: {text[line.start() :]}"
    return WriteFile(path, text.encode("latin-1"), after.encode("latin-1"))


@repairs("SYS009")
def remove_unknown_options(context: Context) -> Repairs:
    """Comments out corosync's options, unless they also name a file that it may need."""
    source = context.findings[0].finding.at.source
    lines = list(_OPTIONS_LINE.finditer(source.text))
    if not lines or "/" in lines[-1][0] or context.world.read(source.name) != source.data:
        return
    if step := _comment_out(context.world, source.name, lines[-1]):
        yield context.repair(f"disable corosync's options in {source.name}", step, is_proposed=True)
