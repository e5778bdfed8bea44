"""Procedures for fencing, and the repair of a power button that would hinder it."""

from __future__ import annotations

import os
from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceDevices, FenceHistory
from hadoctor.facts.node.power_key import PowerKey
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import EDITOR
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.planners.site import Site
from hadoctor.repair.planners.systemd import framed
from hadoctor.repair.procedure import Context, Repairs, repairs
from hadoctor.repair.step import Disruption, Run

# Procedures for fencing. It is turned on only after a test. A failing device is urgent: the
# services of a lost node stay down until it is fenced.


@repairs("RUN008", "RUN004")
def failing(
    context: Context, cluster: ClusterState, history: FenceHistory, devices: FenceDevices | Unknown
) -> Repairs:
    """A node must be fenced, but that fails."""
    ended = [event for event in history.events if event.status != "pending"]
    newest = {event.target: event.status for event in reversed(ended)}
    unclean = [node.name for node in cluster.nodes if node.unclean and not node.online]
    lost = [name for name in unclean if newest.get(name) == "failed"]
    if not lost:
        return
    known = () if isinstance(devices, Unknown) else devices.registered
    yield context.procedure(
        f"fence {' and '.join(lost)}",
        "only somebody at the machine can see whether it is off",
        f"The services of {' and '.join(lost)} stay down until it is fenced. Find out why that fails:",
        *(sh("$ stonith_admin --list {}", name) for name in lost),
        "$ stonith_admin --history '*' --verbose",
        *(sh("$ stonith_admin --query {} && echo works", name) for name in known),
        "When the device works again (Pacemaker gives up after ten attempts):",
        *(sh("  stonith_admin --reboot {}", name) for name in lost),
        "If you can't repair it now, switch the machine off by hand. Only then:",
        *(sh("  stonith_admin --confirm {}", name) for name in lost),
    )


@repairs("FEN001", "FEN002", "QUO005", "FEN027", "RUN", "FW")
def fencing(
    context: Context,
    pacemaker: Pacemaker,
    corosync: Corosync | Unknown,
    cluster: ClusterState | Unknown,
    site: Site,
) -> Repairs:
    """This can wait until everything else works: it takes a while and restarts each node once."""
    now = ("RUN", "FW")
    cures = tuple(one for one in context.found if not one.code.startswith(now))
    if not cures or any(
        one.code.startswith(now) and one.severity is Severity.ERROR for one in context.every
    ):
        return
    if not isinstance(cluster, Unknown):
        known = [node.name for node in cluster.nodes if node.type == "member"]
    else:
        known = [] if isinstance(corosync, Unknown) else [node.label for node in corosync.nodes]
    yield context.procedure(
        "set up fencing" if not pacemaker.fence_devices else "test fencing, then turn it on",
        "only somebody at the machines can see whether the right one is switched off",
        *(() if pacemaker.fence_devices else _new(site.shell, known)),
        "Each node needs a device that another node can use:",
        *(sh("$ stonith_admin --list {}", name) for name in known),
        "At a quiet time, fence each node once from another node, and check that the right machine restarts:",
        f"  {site.shell.standby('NODE')} && crm_resource --wait && stonith_admin --reboot NODE",
        "When it has rejoined the cluster, and before you test the next node:",
        f"  {site.shell.online('NODE')}",
        *(_on(site.shell, pacemaker) if pacemaker.fencing is False else ()),
        cures=cures,
    )


def _on(shell: Shell, pacemaker: Pacemaker) -> Iterator[str]:
    # The property has two names; use the one that is set.
    name = pacemaker.fencing_switch.name if pacemaker.fencing_switch else "stonith-enabled"
    yield "When that works for all nodes:"
    yield f"  {shell.set_property(name, 'true')}"


def _new(shell: Shell, names: list[str]) -> Iterator[str]:
    yield "Choose the agent for your hardware:"
    yield "$ crm_resource --list-agents stonith"
    if shell is Shell.NONE:
        yield "Install pcs or crmsh, and create a device for each node."
        return
    yield "Create a device for each node ('crm_resource --show-metadata stonith:AGENT' lists the parameters):"
    yield from (f"  {shell.new_fence_device(name)}" for name in names or ["NODE"])


# Makes systemd-logind ignore the power button on hosts that are fenced through their management board.

_FILE = "/etc/systemd/logind.conf.d/99-hadoctor.conf"
_IGNORE = b"# hadoctor:FEN024\n[Login]\nHandlePowerKey=ignore\n"
_AGAIN = ("systemctl", "kill", "--kill-who=main", "--signal=HUP", "systemd-logind.service")
"""It reloads its files and keeps its sessions."""
_TITLE = "make systemd-logind ignore the power button"
_RISK = (
    "pressing the power button no longer shuts the host down; holding it for some seconds still cuts"
    " the power"
)


@repairs("FEN024")
def ignored(context: Context, key: PowerKey) -> Repairs:
    if key.action == "ignore":
        yield context.repair(
            "reload the configuration of systemd-logind",
            Run(_AGAIN),
            disruption=Disruption.RELOAD,
            risk=_RISK,
        )
        return
    later = os.path.dirname(key.origin).endswith(".d") and os.path.basename(key.origin)
    if context.exists(_FILE) or (later or "") > os.path.basename(_FILE):
        yield context.procedure(
            _TITLE,
            f"{key.origin} overrides the setting",
            sh("$ {} -- {}    # HandlePowerKey=ignore", EDITOR, key.origin),
            sh("$ {}", _AGAIN),
        )
        return
    yield context.repair(
        _TITLE,
        *framed(_AGAIN, *context.new_file(_FILE, _IGNORE)),
        disruption=Disruption.RELOAD,
        risk=_RISK,
    )
