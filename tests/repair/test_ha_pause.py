"""On Proxmox VE, HA is paused for the procedures that declare a stop of corosync."""

import ast
import re

from hadoctor.command import commands_in, sh
from hadoctor.facts import Unknown
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.plan.context import Context
from hadoctor.repair.plan.node_plan import with_ha_paused
from hadoctor.repair.plan.planners import daemons
from hadoctor.repair.plan.planners.clock import _step_clock_lines
from hadoctor.repair.plan.planners.missing_nodes import _compare_lines, _inspect_lines
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import DEVICE, InMaintenance, Reload, WhileStopped
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.tables import table
from tests.test_architecture import PACKAGE, nodes_of, tree_of

CONTEXT = Context((), (), None, DEFAULT_TARGETS)
PLAIN = ClusterContext("n1", ("n2",), all_are_members=True, proxmox=True)
WITH_DEVICE = PLAIN._replace(has_quorum_device=True)
CONF = parse_conf(b"totem {\n    version: 2\n}\n", DEFAULT_TARGETS)


def restart(site):
    return WhileStopped((site.local,), site.units)


@table("parts, is_paused", {
    "a restart": ([script(PLAIN, restart(PLAIN))], True),
    "the device stops first": ([script(WITH_DEVICE, restart(WITH_DEVICE))], True),
    "within another action": ([script(PLAIN, InMaintenance((restart(PLAIN),)))], True),
    "only a person may run it": ([script(PLAIN, restart(PLAIN)).for_human_only()], True),
    "the clock is set": ([*_step_clock_lines("chrony", "chrony", Unknown(""), WITH_DEVICE)], True),
    "a restart in words": ([*_compare_lines("n2", CONF, PLAIN)], True),
    "among other steps": ([*_inspect_lines("n2", CONF, PLAIN)], True),
    "only the device restarts": ([script(WITH_DEVICE, WhileStopped(("n1",), (DEVICE,)))], False),
    "a reload": ([script(PLAIN, Reload("n1"))], False),
    "a warning": (["Do not restart corosync yet."], False),
    "a search": ([sh("grep {} /root/.bash_history", "stop corosync")], False),
})  # fmt: skip
def test_ha_is_paused_if_corosync_stops(parts, is_paused):
    procedure = with_ha_paused(CONTEXT.procedure("t", "w", *parts))
    first, last = commands_in(procedure.steps[0]), commands_in(procedure.steps[-1])
    assert ("systemctl stop pve-ha-lrm" in first) is is_paused
    assert ("systemctl start pve-ha-crm pve-ha-lrm" in last) is is_paused


_STOP = re.compile(r"(?i)\b(?:stop|restart) (?:[\w-]+ )?corosync(?![\w-])|corosync-cfgtool -H")
_DECLARATIONS = {"WhileStopped", "stopping_corosync"}


def test_a_planner_that_writes_a_stop_of_corosync_declares_it():
    undeclared = []
    for path in sorted((PACKAGE / "repair/plan/planners").glob("*.py")):
        for function in (n for n in tree_of(path).body if isinstance(n, ast.FunctionDef)):
            nodes = nodes_of(function)
            texts = {node.value for node in nodes if isinstance(node, ast.Constant)}
            texts.discard(ast.get_docstring(function, clean=False))
            names = {node.id for node in nodes if isinstance(node, ast.Name)}
            if any(_STOP.search(str(text)) for text in texts) and not names & _DECLARATIONS:
                undeclared.append(f"{path.name}: {function.name}")
    assert undeclared == ["daemons.py: _before_start"], "the next test covers that one"


def test_a_corosync_that_is_halted_before_a_start_is_declared():
    for why, stops in ((daemons._NOT_BY_SYSTEMD, True), (daemons._NO_UNIT, False)):
        lines = tuple(daemons._before_start([], [], why))
        procedure = daemons._start_procedure(CONTEXT, [], lines, (), why)
        assert (bool(lines), procedure.stops_corosync) == (stops, stops)
