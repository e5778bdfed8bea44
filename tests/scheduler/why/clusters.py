"""Clusters with a status from the real scheduler, and the real shells on a file."""

from __future__ import annotations

import shlex
import subprocess
from pathlib import Path

from hadoctor.cli.cluster_input import read_cluster
from hadoctor.facts.node.shell import Shell
from hadoctor.scheduler.outcome import idle_outcome
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.situation import build_situation
from hadoctor.scheduler.why.node import explain_node
from hadoctor.scheduler.why.resource import explain_resource
from hadoctor.scheduler.why.search import MAX_RUNS, Search
from tests.required import require_crm
from tests.shell.available import QUICK_START
from tests.shell.oracle import SYSTEM_PATH

FIXTURES = Path(__file__).parents[3] / "fixtures" / "why"
ON_FILES = "crm pcs cibadmin crm_resource crm_attribute crm_standby crm_ticket".split()
NODES = "node 1: alice\nnode 2: bob\n"
PROPERTIES = "property cluster-infrastructure=corosync stonith-enabled=false"
FENCED = "primitive fence stonith:fence_xvm; property stonith-enabled=true"
WEB = "primitive web ocf:pacemaker:Dummy op monitor interval=10s"


def cib(folder, text, *event, settled=True):
    """The file with the CIB of a configuration at rest, and after an event of crm_simulate."""
    lines = text.replace("; ", "\n").splitlines()
    properties = [one.removeprefix("property") for one in lines if one.startswith("property")]
    named = dict(one.split("=") for one in " ".join([PROPERTIES, *properties]).split()[1:])
    lines = [one for one in lines if not one.startswith("property")]
    lines.append(" ".join(["property", *map("=".join, named.items())]))
    (folder / "a.crm").write_text(NODES * ("node 1" not in text) + "\n".join(lines) + "\n")
    cluster = read_cluster([str(folder / "a.crm")])
    with Scheduler(60) as scheduler:
        data = build_situation(scheduler, *cluster[:3]).cib
        data = scheduler.plan(data, *event)[0] if event else data
        data = settle(scheduler, data).cib if settled else data
    (folder / "cib.xml").write_bytes(data)
    return folder / "cib.xml"


def ask(path, name, not_on="", shell=Shell.CRM, runs=MAX_RUNS):
    cluster = read_cluster([str(path)])
    with Scheduler(60) as scheduler:
        search = Search(scheduler, cluster.situation(scheduler), shell, runs)
        if name in cluster.pacemaker.resources:
            return explain_resource(search, name, not_on)
        return explain_node(search, name)


def facts(answer):
    """For each reason, its facts as `kind id` or `kind node`."""
    return [
        [f"{one.kind.name.lower()} {one.id or one.node}".strip() for one in reason.factors]
        for topic in answer.topics
        for reason in topic.explanation.reasons
    ]


def commands(answer, number=0):
    remedy = answer.topics[0].explanation.remedies[number]
    return [command for step in remedy.steps for command in step.commands]


def typed(path, command, stack):
    """Runs a printed command with the real program, on a file instead of a cluster."""
    words = shlex.split(command)
    assert words[0] in ON_FILES
    assert not {"cluster", "cleanup", "--cleanup", "--refresh"} & set(words), "needs the daemons"
    if words[0] == "crm":
        require_crm()
    words[1:1] = {"pcs": ["-f", str(path)], "crm": ["--force"]}.get(words[0], [])
    done = subprocess.run(
        [*stack.enter(), "env", f"CIB_file={path}", *words],
        env={"PATH": SYSTEM_PATH, "HOME": str(path.parent), **({} if stack.suite else QUICK_START)},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, (command, done.stderr)


def places(path):
    """Where everything runs when the real scheduler has come to rest."""
    with Scheduler(60) as scheduler:
        return idle_outcome(settle(scheduler, path.read_bytes()).state).now
