"""A pair of nodes whose CIB can be patched, for the real code of `apply` and `undo`, without any process.

The planner, the gate, the loop and the node's journal are real. Pacemaker's programs, the scheduler and the
probes of the hosts are replaced. The scheduler only does what a test has scripted."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections import Counter
from pathlib import Path
from types import SimpleNamespace

from hadoctor.collect.compared_cib import CibReader
from hadoctor.collect.probe.world import ENVIRONMENT, CommandResult
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.versions.wanted import wanted_from_file
from hadoctor.repair.gate import commits, later_harm, simulation
from hadoctor.repair.observe.live_cib import read_live_cib
from hadoctor.repair.on_node import commit, crm_mon, system_log
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.apply import apply
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.on_node.reversibility import Reversibility
from hadoctor.repair.on_node.rollback import EntryInfo, recover
from hadoctor.repair.plan.commit import commit_repair
from hadoctor.scheduler import cib_xml, simulate
from hadoctor.scheduler.plan.pacemaker import ActionKind, PredictedAction
from hadoctor.scheduler.plan.pacemaker.reaction import Reaction
from hadoctor.scheduler.verdict import Verdict
from hadoctor.syntax.xml_output import render
from tests.model.versions.building import SCHEMA, edited
from tests.repair.fake_cluster import Node, Resource, _crm_mon
from tests.repair.gate.scripted_scheduler import script
from tests.repair.states.model import Model, ModelNode
from tests.repair.states.runs import Agents, connect_to, operations_of
from tests.repair.states.state import RUNS, State
from tests.scheduler.plan.test_drift import differences, model

SECRET = "Plugh7x"
CLUSTER = f"""\
node 1: n1
node 2: n2
primitive app ocf:pacemaker:Dummy params fake=one op monitor interval=10s
primitive web ocf:heartbeat:Delay op monitor interval=20s
primitive power stonith:fence_dummy params pcmk_host_list="n1 n2" password={SECRET} op monitor interval=60s
property cib-bootstrap-options: stonith-enabled=true last-lrm-refresh=1
rsc_defaults resource-stickiness=1
"""
EDIT = "interval=10s += timeout=45s"
OTHER_EDIT = "interval=20s += timeout=50s"
RECORD = "last-lrm-refresh=1 => last-lrm-refresh=2"
WITHOUT_WEB = "primitive web ocf:heartbeat:Delay op monitor interval=20s =>"
STOPPED = "primitive web ocf:heartbeat:Delay += meta target-role=Stopped"
STANDBY = "node 2: n2 += attributes standby=on"
MAINTENANCE = "stonith-enabled=true += maintenance-mode=true"
_CONFIGURATION = re.compile("<configuration>.*</configuration>", re.DOTALL)


def text_with(*edits):
    return edited(*edits, text=CLUSTER)


class SiteNode(ModelNode):
    processes = Node.processes

    def cib(self):
        return _CONFIGURATION.sub(lambda _: self.cluster.configuration, super().cib())


class Site(Model):
    """`calls` has each command of a commit, and `commits` each configuration that a patch has left."""

    def __init__(self, journal, *edits):
        super().__init__(State(2, (), False, RUNS, RUNS))
        self.journal, self.calls, self.commits, self.logged = journal, [], [], []
        self.ignores_stops, self.losses, self._events, self._counts = False, [], {}, Counter()
        self.nodes = {name: SiteNode(**_fields(node)) for name, node in self.nodes.items()}
        self.resources = ()
        self._store(render(model(text_with(*edits)).configuration, 0))

    @property
    def pacemaker(self):
        return model(self.configuration, "cib")

    def has(self, *edits):
        """Returns whether the configuration is `CLUSTER` with these edits, apart from the records."""
        return not differences(self.pacemaker, model(text_with(*edits)))

    def load(self, *edits):
        """Replaces the configuration, as somebody else would."""
        self._store(render(model(text_with(*edits)).configuration, 0))

    def flag(self, name, **flags):
        """Sets what crm_mon says about a resource."""
        self.resources = tuple(
            item._replace(flags=flags) if item.id == name else item for item in self.resources
        )

    def before(self, call, event, number=1):
        """Lets something happen before a call of "query", "patch", "delete" or "crm_mon". If it returns a
        result, the call has that instead of its effect."""
        self._events[call, self._counts[call] + number] = event

    def live_cib(self, *known):
        return read_live_cib(self.access, self.status, CibReader(known))

    def repair_for(self, *edits):
        """Returns the repair that applies `CLUSTER` with these edits, and the CIB that it is for."""
        file = model(text_with(*edits))
        live = self.live_cib(file.configuration)
        wanted = wanted_from_file(live.pacemaker, file, SCHEMA, is_whole=True)
        return commit_repair("apply", live, wanted.lasting), live

    def _store(self, configuration):
        self.configuration = configuration
        pacemaker, known = self.pacemaker, {item.id: item for item in self.resources}
        self.resources = tuple(self._placed(item, known) for item in pacemaker.primitives)
        mode = setting_text(pacemaker.property("maintenance-mode"))
        self.properties = {"maintenance-mode": mode or "false"}
        for node in self.nodes.values():
            node.epoch += 1
        self.tick()
        self.settle()

    def _placed(self, primitive, known):
        is_stopped = setting_text(primitive.meta("target-role")).lower() == "stopped"
        agent = ":".join(filter(None, map(primitive.element.get, ("class", "provider", "type"))))
        old = known.get(primitive.id) or Resource(primitive.id, agent=agent)
        return old._replace(on="" if is_stopped and not self.ignores_stops else old.on or "1")

    def run_program(self, command, _timeout, environment=ENVIRONMENT):
        """Stands for the programs that a commit runs."""
        self.calls.append(command)
        node = self.nodes["n1"]
        if copy := environment.get("CIB_file"):
            cib = cib_xml.patched(Path(copy).read_bytes(), Path(command[-1]).read_text())
            Path(copy).write_bytes(cib)
            return CommandResult(0, "", "")
        call = "crm_mon" if command[0] == "crm_mon" else command[1].removeprefix("--")
        self._counts[call] += 1
        event = self._events.get((call, self._counts[call]))
        if event and isinstance(result := event(), CommandResult):
            return result
        if call == "patch":
            return self._patch(node, Path(command[-1]).read_text())
        if call == "delete":
            element = ET.fromstring(command[-1])
            path = f"/cib//{element.tag}[@id='{element.get('id')}']"
            self._change(node, f'<diff><change operation="delete" path="{path}"/></diff>')
        return CommandResult(0, _crm_mon(node) if call == "crm_mon" else node.cib(), "")

    def _patch(self, node, patch):
        source = ET.fromstring(patch).find("version/source")
        if source is not None and int(source.get("epoch")) != node.epoch:
            return CommandResult(
                103, "", "Call failed: Update was older than existing configuration"
            )
        self._change(node, patch)
        self.commits.append(self.configuration)
        return CommandResult(0, "", "")

    def _change(self, node, patch):
        cib = cib_xml.patched(node.cib().encode(), patch).decode()
        self._store(_CONFIGURATION.search(cib)[0])

    def connect(self, monkeypatch, *reactions):
        """Lets hadoctor find this cluster. `reactions` are the script of the scheduler."""
        connect_to(self, monkeypatch, with_scheduler=True)
        script(monkeypatch, self, *reactions)
        monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
        for module in (simulation, commits):
            monkeypatch.setattr(module, "simulate_reaction", _scripted_reaction)
        monkeypatch.setattr(later_harm, "simulate_losses", lambda *_, **__: Verdict(""))
        for module in (commit, crm_mon):
            monkeypatch.setattr(module, "find_program", lambda name: name)
            monkeypatch.setattr(module, "run_program", self.run_program)
        monkeypatch.setattr(commit, "is_controller_idle", lambda: True)
        monkeypatch.setattr(system_log, "_send", self.logged.append)
        return self

    @property
    def operations(self):
        def baseline(*_):
            return SimpleNamespace(losses=lambda _: self.losses, outages=(), save_cibs=id)

        def read_journal(_):
            return [EntryInfo(entry, Reversibility((), True)) for entry in self.journal.entries()]

        return operations_of(self, SiteAgents, baseline)._replace(read_journal=read_journal)


def _fields(node):
    return {name: getattr(node, name) for name in node.__dataclass_fields__}


def _scripted_reaction(scheduler, status, _old, new):
    transition = scheduler.run(status.cib(new))
    actions = (
        PredictedAction(ActionKind(task), resource, origin or node, node if origin else "")
        for task, resource, node, origin in transition.actions
    )
    return Reaction(
        dict.fromkeys(actions, 0), status.after(transition.cib), transition.finished, ()
    )


class SiteAgents(Agents):
    """The nodes share one journal. A commit is kept at once, as no verification could roll it back."""

    def __init__(self, site, here=None):
        super().__init__(site, here)
        self._recovered, self._identity = tuple(recover(site.journal)), ""

    def __getitem__(self, name):
        return SimpleNamespace(
            recovered=self._recovered,
            connection=None,
            lost=None,
            begin=self._commit,
            decide=lambda objection: Result(Status.KEPT, objection, self._identity),
        )

    def _commit(self, work, prediction):
        assert not prediction.refusals
        entry, why = apply(self.cluster.journal, work, lambda: "")
        self._identity = entry.identity
        status = Status.WAITING if entry.state is EntryState.KEPT else Status.UNDONE
        return Result(status, why, entry.identity)

    def _carry_out(self, node, call, *arguments):
        if call == "cibs_of_change":
            return list(commit.saved_cibs(self.cluster.journal, *arguments))
        return super()._carry_out(node, call, *arguments)
