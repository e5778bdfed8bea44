"""A made-up cluster that reacts as corosync and Pacemaker do, and records the harm that is done to it."""

from __future__ import annotations

import re
from copy import deepcopy
from hashlib import sha256

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.work.actions import CONF, COROSYNC, PACEMAKER
from hadoctor.repair.work.refusal import RefusedError
from tests.repair.fake_cluster import APP, ENCRYPTED, KEY, OTHER_KEY, TWO_NODE, Cluster, Node, _cib

from .state import CLOSED_PORT, DROP_RULE, EDITS, RESTARTS, RUNS, State

_LINKS = re.compile(rb"(?:ring0_addr|mcastport): (?!5405)\S+")


def is_rejected(text: bytes) -> bool:
    is_complete = b"nodelist" in text and text.count(b"{") == text.count(b"}")
    return not (is_complete and text.isascii()) or bool(re.search(rb"token: \d+s", text))


class ModelNode(Node):
    key = KEY  # the one that its corosync runs with
    started = 500.0
    reloaded = copied = 0.0
    waits_for_all = is_empty = False
    fallback = ((), 0)  # the units that it starts by itself, and the members that Pacemaker needs
    rules = ()  # the chain INPUT of iptables

    def accepts(self, peer: ModelNode) -> bool:
        if peer is self or DROP_RULE not in self.rules:
            return True
        return any(
            re.search(rf"-s 10\.0\.0\.{peer.nodeid}\b.*5405.*ACCEPT", rule) for rule in self.rules
        )

    @property
    def is_firewalled(self) -> bool:
        """A node that drops the packets of any peer counts as cut off from all."""
        return not all(map(self.accepts, self.cluster.nodes.values()))

    def iptables_save(self) -> str:
        policies = [f":{chain} ACCEPT [0:0]" for chain in ("INPUT", "FORWARD", "OUTPUT")]
        return "\n".join(["*filter", *policies, *self.rules, "COMMIT\n"])

    @property
    def is_quorate(self) -> bool:
        return self.runs(COROSYNC) and "Quorate: Yes" in self._output(("corosync-quorumtool", "-s"))

    @property
    def can_start(self) -> bool:
        text = self.files[CONF]
        return (
            bool(self.files[AUTHKEY]) and not is_rejected(text) and b".0.%d\n" % self.nodeid in text
        )

    def now(self):
        return self.cluster.time

    def real(self, path):
        return path

    def stat(self, path):
        if isinstance(state := super().stat(path), Unknown):
            return state
        return state._replace(mode=0o400, size=len(self.files[path]), changed=state.modified)

    def processes(self, wanted):
        return tuple(item._replace(started=self.started) for item in super().processes(wanted))

    def write(self, path, data):
        self.files[path], self.written[path] = data, self.cluster.tick()

    def cib(self) -> str:
        text = _cib(self)
        return re.sub("<resources>.*</resources>", "<resources/>", text) if self.is_empty else text

    def _output(self, command):
        if command[0] == "sh" and "corosync -t" in command[2]:
            return "" if self.files[AUTHKEY] and not is_rejected(self.files[CONF]) else None
        if command[0] == "sha256sum":
            return sha256(self.files[command[1]] or b"").hexdigest()
        if command[:2] == ("systemctl", "is-active") and self.fallback[0]:
            return "active"
        out = super()._output(command)
        if out and command == ("corosync-cmapctl",):
            out += f"\nnodelist.local_node_pos (u32) = {self.nodeid - 1}"
            out += "".join(
                f"\nruntime.members.{n.nodeid}.status (str) = joined" for n in self.members
            )
        if out and command[0] == "corosync-quorumtool":
            needed = 1 if len(self.cluster.nodes) == 2 and b"two_node: 1" in self.loaded else 2
            is_quorate = len(self.members) >= needed and not self.waits_for_all
            out = re.sub(r"Quorate: \w+", f"Quorate: {'Yes' if is_quorate else 'No'}", out)
            out = f"Total votes: {len(self.members)}\n" + out.replace(
                "Quorum: 1", f"Quorum: {needed}"
            )
            out = out.replace("2Node", "2Node" if needed == 1 else "")
        return self.cib() if out and command[0] == "cibadmin" else out


class Model(Cluster):
    def __init__(self, state: State) -> None:
        quorum = TWO_NODE if state.size == 2 else ""
        super().__init__("123"[: state.size], quorum=quorum, totem=f"{ENCRYPTED}, token: 3000")
        self.running(APP)
        self.time, self.harms, self._together = 1000.0, set(), set()
        self._was_split = False
        self.nodes = {name: ModelNode(**vars(node)) for name, node in self.nodes.items()}
        for name, node in self.nodes.items():
            for fault in state.faults_of(name):
                if fault in EDITS:
                    node.write(CONF, EDITS[fault](node.files[CONF].decode()).encode())
                elif fault == CLOSED_PORT:
                    node.rules = (DROP_RULE,)
                else:
                    node.write(AUTHKEY, OTHER_KEY if fault == "new key" else None)
            if state.daemon_of(name) != RUNS:
                node.daemons = ""
        if state.has_newer_cib:
            self.on("2", epoch=99, is_empty=True)
        for name, node in self.nodes.items():
            if state.daemon_of(name) == RESTARTS and node.can_start:
                self.start(node, COROSYNC)
                self.start(node, PACEMAKER)
        self.settle()
        self.harms.clear()

    def tick(self) -> float:
        self.time += 10
        return self.time

    def start(self, node: ModelNode, unit: str) -> None:
        if node.runs(unit):
            return
        if not (node.can_start if unit == COROSYNC else node.runs(COROSYNC)):
            raise RefusedError(f"{unit} has failed")
        if unit == COROSYNC:
            node.loaded, node.key, node.started = node.files[CONF], node.files[AUTHKEY], self.tick()
            node.waits_for_all = b"two_node: 1" in node.loaded
        elif node.is_quorate and not self.has_joined(node, len(self.nodes)):
            self.harms.add(f"{node.uname} fences the nodes that it does not see")
        node.daemons += f" {unit}"
        self.settle()

    def has_joined(self, node: ModelNode, members: int) -> bool:
        beside_pacemaker = any(member.runs(PACEMAKER) for member in node.members)
        return node.is_quorate and (len(node.members) >= members or beside_pacemaker)

    def reload(self, first: ModelNode) -> None:
        for node in first.members:
            if node.can_start and _LINKS.findall(node.files[CONF]) == _LINKS.findall(node.loaded):
                node.loaded, node.key, node.reloaded = (
                    node.files[CONF],
                    node.files[AUTHKEY],
                    self.tick(),
                )

    def settle(self) -> None:
        nodes = list(self.nodes.values())
        for node in nodes:
            # A wrong address only keeps out its own node, which cannot start.
            node.side = node.key, b"5600" in node.loaded
            if node.is_firewalled:
                node.side = "behind its firewall", node.uname
        second = self.nodes["n2"]
        if any(b".202" in node.loaded for node in second.members):
            second.side = "unlisted"
        active = [node for node in nodes if node.runs(PACEMAKER)]
        for node in nodes:
            node.waits_for_all &= len(node.members) < len(nodes)
        together = {(a.uname, b.uname) for a in active for b in active if a.side == b.side}
        if any(
            all(self.nodes[name].runs(PACEMAKER) for name in pair)
            for pair in self._together - together
        ):
            self.harms.add("a member is cut off")
        self._together = together
        # A closed port splits two nodes before hadoctor runs.
        is_split = len({node.side for node in active if node.is_quorate}) > 1
        if is_split and not self._was_split:
            self.harms.add("split brain")
        self._was_split = is_split
        for node in active:
            winner = max((peer for peer in active if peer.side == node.side), key=lambda n: n.epoch)
            if winner.is_empty and not node.is_empty:
                self.harms.add("the resources are lost")
            node.epoch, node.is_empty = winner.epoch, winner.is_empty
        for node in nodes:
            node.files[CIB_PATH] = node.cib().encode()

    def leave_alone(self) -> None:
        """Lets the nodes do what they do when hadoctor is gone."""
        for node in self.nodes.values():
            if COROSYNC in node.fallback[0] and node.can_start:
                self.start(node, COROSYNC)
        for node in self.nodes.values():
            if PACEMAKER in node.fallback[0] and self.has_joined(node, node.fallback[1]):
                self.start(node, PACEMAKER)
                node.fallback = ModelNode.fallback

    def note_harm_of_interruption(self) -> None:
        if any(node.fallback[0] for node in self.nodes.values()):
            interrupted = deepcopy(self)
            interrupted.leave_alone()
            self.harms |= interrupted.harms

    @property
    def is_one_cluster(self) -> bool:
        """Returns whether all nodes work together, and would do so after a restart of any."""
        nodes = self.nodes.values()
        return len({node.side for node in nodes}) == 1 and all(
            node.runs(PACEMAKER)
            and node.can_start
            and node.side == (node.files[AUTHKEY], b"5600" in node.files[CONF])
            for node in nodes
        )
