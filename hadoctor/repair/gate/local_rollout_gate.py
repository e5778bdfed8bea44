"""The gate for a local rollout: the part of a change that one node makes without access to the others.

It judges the state in which only this node has changed. A member only stores settings that may differ
between the nodes, and only a node that is alone reloads or restarts. Pacemaker starts when all nodes are
members, so that it neither fences a node that it cannot see, nor starts that node's services again."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.network.udp import sockets
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.config_drift import Difference, differences
from hadoctor.phrase import listed
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.gate.quorum_model import QuorumModel
from hadoctor.repair.gate.unseen_join import UnseenJoin
from hadoctor.repair.observe.conf_checks import (
    may_differ,
    parse_conf,
    why_rejected,
)
from hadoctor.repair.observe.file_source import file_version
from hadoctor.repair.observe.health import LiveLoss, LossKind, describe_losses
from hadoctor.repair.observe.status import SBD, ClusterStatus, NodeAccess
from hadoctor.repair.observe.strays import own_partition
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    PACEMAKER,
    Action,
    Install,
    Reload,
    Rollout,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.step import Harm
from hadoctor.repair.work.tasks import Task, all_tasks


def gate_for(
    access: NodeAccess,
    rollout: Rollout,
    status: ClusterStatus | None = None,
    diagnosis: Diagnosis | None = None,
    already_down: frozenset[str] = frozenset(),
) -> Gate:
    if rollout.peers:
        return LocalRolloutGate(access, rollout.nodes[0], rollout.peers, status, diagnosis)
    return Gate(access, rollout.nodes, status, diagnosis, already_down)


class LocalRolloutGate(Gate):
    """Judges the local rollout of `node`. `peers` are the other nodes, which cannot be asked."""

    def __init__(
        self,
        access: NodeAccess,
        node: str,
        peers: tuple[str, ...],
        status: ClusterStatus | None = None,
        diagnosis: Diagnosis | None = None,
    ) -> None:
        super().__init__(access, [node], status, diagnosis)
        self._node = node
        self._peers = peers

    def tasks(self, tasks: Iterable[Task], undoing: str = "") -> Prediction:
        tasks = tuple(tasks)
        actions = [task.action for task in all_tasks(tasks)]
        node = self.status.nodes.get(self._node)
        if node is None or (COROSYNC in node.running and isinstance(node.quorum, Unknown)):
            return Prediction(objections=(f"cannot check the membership of {self._node}",))
        text = self._final_conf(actions, undoing)
        if starts := [action for action in actions if isinstance(action, (Start, WhileStopped))]:
            checklist = self._checklist()
            model = QuorumModel(self._access, self.status)
            for action in actions:
                checklist.action(action, model)
            start = checklist.added_to(self._predict_start(starts[0], text))
            if any(PACEMAKER in action.units for action in starts):
                start = start.plus(self._predict_join())
            notes = (item.text for item in start.unchecked)
            return start._replace(lines=(*start.lines, *notes))
        prediction = super().tasks(tasks, undoing)
        if any(isinstance(action, Reload) for action in actions):
            own = Prediction(objections=tuple(self._split_objections(self._drift(text))))
        else:
            own = self._predict_install(text, is_undo=bool(undoing))
        return prediction._replace(
            lines=(*own.lines, *prediction.lines),
            objections=(*own.objections, *prediction.objections),
        )

    @property
    def _is_member(self) -> bool:
        return len(self.status.nodes[self._node].members) > 1

    def _final_conf(self, actions: list[Action], undoing: str) -> bytes:
        text = file_version(self._access.world(self._node), CONF)
        for action in actions:
            if isinstance(action, Install) and isinstance(action.content, TextEdit):
                text = action.content.before if undoing else action.content.after
        return text if isinstance(text, bytes) else b""

    def _drift(self, text: bytes) -> tuple[Difference, ...] | None:
        """Returns how the running corosync differs from a file; None if that is unknown."""
        world = self._access.world(self._node)
        running = running_map(world)
        conf = parse_conf(text, self._access.targets[self._node])
        if isinstance(running, Unknown) or conf is None:
            return None
        return differences(conf, running, sockets(world))

    def _split_objections(self, drift: tuple[Difference, ...] | None) -> Iterator[str]:
        if drift is None:
            yield f"cannot compare {CONF} with the running corosync"
        elif keys := [setting.key for setting in drift if not may_differ(setting)]:
            yield (
                f"with another {keys[0]} than {listed(self._peers)}, {self._node} could be cut off;"
                " all nodes must get this change together"
            )

    def _predict_install(self, text: bytes, *, is_undo: bool) -> Prediction:
        """Judges a file that takes effect at the next start. An undo may bring back any file."""
        is_running = bool(self.status.running(COROSYNC))
        drift = self._drift(text) if is_running else None
        if drift == ():
            return Prediction(("corosync already runs with these settings",))
        objections = self._split_objections(drift) if self._is_member and not is_undo else ()
        line = f"corosync does not use this file until it {'re' if is_running else ''}starts"
        return Prediction((line,), objections=tuple(objections))

    def _predict_join(self) -> Prediction:
        join = UnseenJoin(self._access, self.status, [self._node], self._diagnosis)
        with self._scheduler() as scheduler:
            prediction = join.predict(scheduler)
        running = own_partition(self.status.nodes[self._node]).running
        promoted = sorted(id_ for id_ in running if running[id_])
        if not promoted:
            return prediction
        text = (
            f"{listed(promoted)} is promoted here; if another node has promoted it too, its data may"
            " replace this node's"
        )
        return prediction.with_risks(
            [
                Risk(
                    text,
                    is_failover=True,
                    needs_person=True,
                    harm=Harm.WRITES,
                    subjects=tuple(promoted),
                    needs_ssh=True,
                )
            ]
        )

    def _predict_start(self, action: Start | WhileStopped, text: bytes) -> Prediction:
        name = self._node
        others = listed(self._peers)
        node = self.status.nodes[name]
        objections = []
        if COROSYNC in action.units and (
            why := why_rejected(text, self._access.targets[name].corosync)
        ):
            objections.append(f"corosync on {name} would reject {CONF}: {why}")
        if SBD in node.running:
            objections.append(f"SBD could reset {name} while it waits for {others}")
        stopped: list[str] = []
        if isinstance(action, WhileStopped):
            if self._is_member:
                objections.append(
                    f"{name} is a member, and it cannot be checked here that it would join again"
                )
            objections += self.stop_of_corosync([name])
            own = own_partition(node)
            if not own.maintenance:
                stopped = sorted(set(map(without_instance_number, own.running)))
        outages = [LiveLoss(LossKind.OUTAGE, id_, f"OUTAGE of {id_}") for id_ in stopped]
        lines = [f"{outage} until {others} has joined" for outage in describe_losses(outages)]
        if PACEMAKER in action.units:
            lines.append(
                f"Pacemaker will start on {name} as soon as corosync sees {others}. Resources may then"
                " start, restart or move"
            )
        return Prediction(
            tuple(lines),
            frozenset(outages),
            objections=tuple(objections),
            joining=frozenset([name]),
            affected=frozenset(stopped),
        )
