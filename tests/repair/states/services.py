"""A pair whose service has failed or is in maintenance mode, perhaps with a copy that was started manually.

The model knows where the service really runs, and Pacemaker only knows what it has started or probed."""

from __future__ import annotations

import json
import re
from itertools import product
from typing import NamedTuple

from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.work.actions import PACEMAKER
from tests.repair.fake_cluster import Resource

from .model import Model, ModelNode
from .runs import Agents
from .state import RUNS, State

VIRTUAL_IP = "10.0.0.100"
SERVICES = {
    "address": Resource("app", agent="ocf:heartbeat:IPaddr2", parameters={"ip": VIRTUAL_IP}),
    "own agent": Resource("app", agent="ocf:site:app"),
}
"""hadoctor can search a node for the first, but not for the second."""
FAILED, MAINTENANCE = "failed", "in maintenance"
ONLINE, LEFT, SILENT = "online", "without Pacemaker", "without Pacemaker and ssh"


class ServiceState(NamedTuple):
    service: str
    trouble: str
    n2: str
    has_manual_copy: bool
    """Whether someone has started the service on n2, which Pacemaker does not know."""

    def __str__(self) -> str:
        return (
            f"{self.service} {self.trouble}, n2 {self.n2}{', manual copy' * self.has_manual_copy}"
        )


SERVICE_STATES = [
    ServiceState(*values)
    for values in product(SERVICES, (FAILED, MAINTENANCE), (ONLINE, LEFT, SILENT), (False, True))
]


class ServiceNode(ModelNode):
    def _output(self, command):
        out = super()._output(command)
        if command[:2] == ("ip", "-j") and self.uname in self.cluster.addresses:
            interfaces = json.loads(out)
            interfaces[0]["addr_info"].append(
                {"family": "inet", "local": VIRTUAL_IP, "prefixlen": 24}
            )
            return json.dumps(interfaces)
        if out and command[0] == "crm_mon":
            counts = "".join(
                f'<node name="{name}"><resource_history id="app" fail-count="1000000"'
                ' migration-threshold="1000000"/></node>'
                for _, _, name in self.cluster.failures
            )
            return out.replace("<failures>", f"<node_history>{counts}</node_history><failures>")
        return out


class ServiceModel(Model):
    def __init__(self, state: ServiceState) -> None:
        self.copies = set()
        super().__init__(State(2, (), False, RUNS, RUNS))
        self._service = SERVICES[state.service]
        for node in self.nodes.values():
            node.__class__ = ServiceNode
        if state.n2 != ONLINE:
            self.on("2", daemons="corosync", reachable=state.n2 != SILENT)
            self._together = set()
        if state.trouble == FAILED:
            self.failures = tuple(("app", "start", name) for name in self._online)
            self._believe("")
        else:
            self.properties["maintenance-mode"] = "true"
            self._believe("n1")
            self.copies = {"n1"}
        if state.has_manual_copy:
            self.copies = {"n2"}
        self.settle()

    @property
    def access(self) -> NodeAccess:
        everyone = super().access
        routes = {name: None for name, node in self.nodes.items() if node.reachable}
        return everyone._replace(routes=routes)

    @property
    def addresses(self) -> set[str]:
        return self.copies if self.resources[0].parameters else set()

    @property
    def in_maintenance(self) -> bool:
        return self.properties.get("maintenance-mode") == "true"

    @property
    def _online(self) -> list[str]:
        return [name for name, node in self.nodes.items() if node.runs(PACEMAKER)]

    def _believe(self, name: str) -> None:
        """Sets where Pacemaker believes that the service runs."""
        flags = {"managed": "false"} if self.in_maintenance else {}
        self.running(self._service._replace(on=name[1:], flags=flags))

    def start(self, node: ModelNode, unit: str) -> None:
        super().start(node, unit)
        self.probe([node.uname] if unit == PACEMAKER else [])

    def probe(self, names: list[str]) -> None:
        """Erases the history on these nodes, so that Pacemaker finds the copies there."""
        self.failures = tuple(failure for failure in self.failures if failure[2] not in names)
        found = sorted(self.copies.intersection(names, self._online))
        if found and not self.resources[0].on:
            self._believe(found[0])
        self.schedule()

    def schedule(self) -> None:
        """Starts the service where Pacemaker expects it, or else on a node where it has not failed."""
        failed = {name for _, _, name in self.failures}
        candidates = [f"n{digit}" for digit in self.resources[0].on]
        candidates += [name for name in self._online if name not in failed]
        if candidates and not self.in_maintenance:
            self._believe(candidates[0])
            self.copies.add(candidates[0])
        if len(self.copies) > 1:
            self.harms.add("the service runs twice")
        self.settle()


class ServiceAgents(Agents):
    def _carry_out(self, node, call, *arguments):
        model, words = self.cluster, " ".join(arguments[0]) if call == "execute" else ""
        if re.match("crm_resource --(cleanup|refresh)", words):
            model.probe(re.findall(r"--node[= ](\w+)", words) or list(model.nodes))
        elif "maintenance-mode" in words and words.startswith(("cibadmin", "crm_attribute")):
            model.properties["maintenance-mode"] = str("--update=true" in words).lower()
            model.schedule()
        return super()._carry_out(node, call, *arguments)
