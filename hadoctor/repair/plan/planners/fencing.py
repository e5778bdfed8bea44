"""Plans to fence a node by hand, to set up fencing, and to make a host ignore its power button."""

from __future__ import annotations

import os

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.dangerous_steps import confirmation
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.fencing_setup import fencing_setup
from hadoctor.facts.node.power_button import PowerKey
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import EDITOR
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.planners.systemd import and_reload
from hadoctor.repair.work.step import (
    NO_EVENT,
    Disruption,
    Run,
)


@repairs("RUN008", "RUN004")
def fence_by_hand(context: Context, state: ClusterState, history: FenceHistory) -> Repairs:
    """Plans for a node whose fencing fails. That is urgent: its services stay down until it is fenced."""
    ended = [event for event in history.events if event.status != "pending"]
    newest = {event.target: event.status for event in reversed(ended)}
    unclean = [node.name for node in state.nodes if node.unclean and not node.online]
    lost = [name for name in unclean if newest.get(name) == "failed"]
    if not lost:
        return
    yield context.procedure(
        f"fence {' and '.join(lost)}",
        "only somebody at the machine can see whether it is off",
        f"The services of {' and '.join(lost)} stay down until it is fenced. Find out why that fails:",
        *(sh("stonith_admin --list {}", name) for name in lost),
        sh("stonith_admin --history '*' --verbose"),
        instruction(
            "",
            *(sh("stonith_admin --reboot {}", name) for name in lost),
            condition="When the device works again (Pacemaker gives up after ten attempts)",
        ),
        confirmation(lost, condition="If you cannot repair the device now"),
    )


@repairs("FEN001", "FEN002", "QUO005", "FEN027", "RUN", "FW")
def set_up_fencing(
    context: Context,
    pacemaker: Pacemaker,
    corosync: Corosync | Unknown,
    cluster: ClusterContext,
) -> Repairs:
    """Sets up and tests fencing, once everything else works: it is slow and restarts each node once."""
    runtime = ("RUN", "FW")
    cures = tuple(cure for cure in context.findings if not cure.code.startswith(runtime))
    if not cures or any(
        item.code.startswith(runtime) and item.severity is Severity.ERROR
        for item in context.related
    ):
        return
    yield context.procedure(
        "set up fencing" if not pacemaker.fence_devices else "test fencing, then turn it on",
        "only somebody at the machines can see whether the right one is switched off",
        fencing_setup(cluster.shell, pacemaker, corosync).steps,
        cures=cures,
    )


_LOGIND_FILE = "/etc/systemd/logind.conf.d/99-hadoctor.conf"
_LOGIND_TEXT = b"# hadoctor:FEN024\n[Login]\nHandlePowerKey=ignore\n"
_RELOAD_LOGIND = ("systemctl", "kill", "--kill-who=main", "--signal=HUP", "systemd-logind.service")
"""Makes logind reload its files; it keeps its sessions."""
_IGNORE_POWER_KEY = "make systemd-logind ignore the power button"
_POWER_KEY_RISK = (
    "pressing the power button no longer shuts the host down; holding it for some seconds still cuts"
    " the power"
)


@repairs("FEN024")
def ignore_power_key(context: Context, key: PowerKey) -> Repairs:
    """Makes logind ignore the power button on a host that is fenced through its management board."""
    if key.action == "ignore":
        yield context.repair(
            "reload the configuration of systemd-logind",
            Run(_RELOAD_LOGIND, NO_EVENT),
            disruption=Disruption.RELOAD,
            risk=_POWER_KEY_RISK,
        )
        return
    # logind reads drop-ins in the order of their names, so one that sorts after hadoctor's wins.
    drop_in = os.path.dirname(key.origin).endswith(".d") and os.path.basename(key.origin)
    if context.exists(_LOGIND_FILE) or (drop_in or "") > os.path.basename(_LOGIND_FILE):
        yield context.procedure(
            _IGNORE_POWER_KEY,
            f"{key.origin} overrides the setting",
            sh("{} -- {}    # HandlePowerKey=ignore", EDITOR, key.origin),
            sh("{}", _RELOAD_LOGIND),
        )
        return
    yield context.repair(
        _IGNORE_POWER_KEY,
        *and_reload(_RELOAD_LOGIND, *context.new_file(_LOGIND_FILE, _LOGIND_TEXT), events=NO_EVENT),
        disruption=Disruption.RELOAD,
        risk=_POWER_KEY_RISK,
    )
