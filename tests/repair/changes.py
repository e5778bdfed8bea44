"""Short ways to write the changes that the gate judges. Digits stand for nodes, as in `fake_cluster`."""

from __future__ import annotations

from hadoctor.facts.node.files import AUTHKEY
from hadoctor.model.reload import Requires
from hadoctor.repair.gate.cib_effects import cib_effect
from hadoctor.repair.observe.conf_checks import conf_test
from hadoctor.repair.plan.activation import activate
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    PACEMAKER,
    Execute,
    InMaintenance,
    Install,
    NewKey,
    OnStandby,
    PeerCopy,
    Rollout,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.step import (
    EDITS_CIB,
    FILE_ARG,
    JOINS,
    NO_EVENT,
    CuredSymptom,
    Disruption,
    Repair,
    Run,
)
from hadoctor.repair.work.tasks import tasks_of
from hadoctor.target import DEFAULT_COROSYNC
from tests.repair.fake_cluster import conf, names

STACK = (COROSYNC, PACEMAKER)
RUN_ID = "20260101T000000Z-all-00ff"
_THREE_NODES = conf()


def rollout(*actions, nodes="123") -> Rollout:
    return Rollout(names(nodes), actions, Disruption.RESTART)


def tasks(*actions):
    return tasks_of(rollout(*actions))


def restart(nodes: str, *inner, units=STACK) -> WhileStopped:
    return WhileStopped(names(nodes), units, inner)


def restart_corosync(nodes: str, *inner) -> WhileStopped:
    return restart(nodes, *inner, units=(COROSYNC,))


def start(nodes: str, units=STACK) -> Start:
    return Start(names(nodes), units)


def standby(node: str, *inner) -> OnStandby:
    return OnStandby(f"n{node}", inner)


def maintenance(*inner) -> InMaintenance:
    return InMaintenance(inner)


def edit(nodes: str, after: bytes, before: bytes | None = _THREE_NODES) -> Install:
    return Install(names(nodes), CONF, TextEdit(before, after))


def copy(nodes: str, sources: str, path=AUTHKEY) -> Install:
    return Install(names(nodes), path, PeerCopy(names(sources)))


def new_key(nodes: str) -> Install:
    return Install(names(nodes), AUTHKEY, NewKey(f"n{nodes[0]}"))


def execute(nodes: str, do: str, undo: str = "") -> Execute:
    return Execute(names(nodes), tuple(do.split()), tuple(undo.split()))


def repair(*commands, cures: str = "PCM001") -> Repair:
    """Returns a repair whose steps declare what their planners would."""
    opening = [Run(("ufw", "allow", "5405"), JOINS)] if cures in ("FW001", "FW003", "FW004") else []
    return Repair("a repair", (CuredSymptom(cures, ""),), (*map(_step, commands), *opening))


def _step(command: tuple[str, ...]) -> Run:
    if command[:2] == ("systemctl", "start"):
        return Run(command, JOINS, awaited_members=3 * (PACEMAKER in command))
    return Run(command, EDITS_CIB if cib_effect(command) else NO_EVENT)


def patch(*changes: str) -> tuple[str, ...]:
    return ("cibadmin", "--patch", "--xml-text", f"<diff>{''.join(changes)}</diff>")


def create(section: str, xml: str) -> str:
    return f'<change operation="create" path="/cib/configuration/{section}">{xml}</change>'


def delete(path: str) -> str:
    return f'<change operation="delete" path="/cib/configuration/{path}"/>'


def conf_change(site, needs, before: bytes, after: bytes, release=DEFAULT_COROSYNC):
    """Returns the actions for a new corosync.conf, of which all members need the same."""
    file = Install(site.nodes, CONF, TextEdit(before, after), conf_test(FILE_ARG, release))
    return activate(site, dict.fromkeys(site.nodes, max(needs, Requires.RELOAD)), file)
