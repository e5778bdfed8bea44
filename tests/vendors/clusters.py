"""The vendors' configurations with changes, and what hadoctor and the real scheduler make of them."""

import re
import xml.etree.ElementTree as ElementTree
from pathlib import Path

import hadoctor
from hadoctor.finding import Severity
from hadoctor.scheduler.initial_cib import build_initial_cib
from hadoctor.target import DEFAULT_TARGETS
from tests.differential.scheduler import Text

FIXTURES = Path(__file__).parents[2] / "fixtures" / "vendors"


def variant(name, *changes):
    """A sound configuration; each change is a text and its replacement."""
    text = (FIXTURES / f"{name}.crm").read_text()
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    return text


def problems(text, **settings):
    """The codes of warnings and errors."""
    report = hadoctor.check(text=text, settings=settings)
    assert not report.broken
    return [one.code for one in report.findings if one.severity > Severity.INFO]


class Simulation:
    """A cluster in crm_simulate, which runs no agents. It starts with all nodes online."""

    def __init__(self, text, folder, stack):
        self.stack = stack
        self.cib, self.graph = folder / "cib.xml", folder / "graph.xml"
        read = Text("cluster.crm", text.encode(), DEFAULT_TARGETS)
        self.cib.write_bytes(build_initial_cib(read.pacemaker, None, None).cib(read.schema))
        self.output = ""

    def set(self, name, *values):
        """Sets a node attribute as an agent would: one value for each node."""
        tree = ElementTree.parse(self.cib)
        pairs = tree.findall(f".//nvpair[@name='{name}']")
        for pair, value in zip(pairs, values, strict=True):
            pair.set("value", str(value))
        tree.write(self.cib)
        return self

    def run(self, *events):
        """Runs one transition. Returns its actions in order, e.g. `address start on kiel1`."""
        files = ("-x", self.cib, "-O", self.cib, "-G", self.graph)
        done = self.stack.run("crm_simulate", "--simulate", *files, *events)
        self.output = done.stdout + done.stderr
        assert "Transition Summary" in self.output, self.output
        actions = re.findall(r"Resource action: +([\w-]+)\S* +(\w+ on \S+)", self.output)
        return [" ".join(action) for action in actions if not action[1].startswith("monitor")]

    def node_of(self, resource):
        status = self.output.partition("Revised Cluster Status")[2]
        found = re.search(rf"\* {resource}\s.*Started (\S+)", status)
        return found and found[1]
