"""Every format gives the same verdict on health, on variations of two nodes of which n1 runs nginx."""

import io
import json
import random
import re
import shutil
from pathlib import Path
from typing import NamedTuple

import pytest
from jsonschema import Draft202012Validator

from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_report
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.run import diagnose
from hadoctor.engine import Account, Wait
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.invariants import Health, Status
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.report.planned_work import wait_lines
from hadoctor.scheduler import simulate
from hadoctor.target import DEFAULT_TARGETS
from tests.generated import rounds
from tests.report.html.pages import FIXTURES, parsed, words
from tests.report.test_json import SCHEMA

DEMO = FIXTURES / "demo/before"
NODES = {path.stem: load_facts(path.read_bytes()) for path in sorted(DEMO.glob("*.json"))}
STATE = NODES["n1"].facts[ClusterState]
DEMO_FAULTS = ("COR005", "RUN443", "CLU011")
"""The rules that report the deliberate faults of these nodes."""
ALL_FAULTS = ("RUN", "CLU", "COR")
VALIDATOR = Draft202012Validator(SCHEMA)

STOPPED = {"role": "Stopped", "nodes": ()}
NGINX = {
    "running": {},
    "on n2": {"nodes": ("n2",)},
    "stopped": STOPPED,
    "failed": {"failed": True},
    "unmanaged": {"managed": False},
    "unmanaged and stopped": STOPPED | {"managed": False},
    "disabled": STOPPED | {"target_role": "Stopped"},
}
N2 = {
    "online": {},
    "standby": {"standby": True},
    "offline": {"online": False},
    "unclean": {"online": False, "unclean": True},
}
VIEWS = ("all", "on n1", "on n2", "n2 unreachable", "n2 not saved")


class Case(NamedTuple):
    nginx: str = "running"
    n2: str = "online"
    quorate: bool = True
    unknown: type | None = None
    view: str = "all"
    ignore: tuple[str, ...] = ()
    select: tuple[str, ...] = ()

    @property
    def has_fault(self):
        is_down = self.nginx in ("stopped", "failed", "unmanaged and stopped")
        return is_down or self.n2 in ("offline", "unclean") or not self.quorate


def drawn(rng):
    def mostly(usual, *others):
        return usual if rng.random() < 0.7 else rng.choice(others)

    return Case(
        mostly(*NGINX),
        mostly(*N2),
        rng.random() < 0.9,
        mostly(None, ClusterState, FenceHistory, QuorumState),
        rng.choice(VIEWS),
        rng.choice(((), ALL_FAULTS)),
        ("FW",) if rng.random() < 0.1 else (),
    )


def state_of(case):
    resources = tuple(
        resource._replace(**NGINX[case.nginx]) if resource.id == "nginx" else resource
        for resource in STATE.resources
    )
    n1, n2 = STATE.nodes
    nodes = n1, n2._replace(**N2[case.n2])
    return STATE._replace(resources=resources, nodes=nodes, quorate=case.quorate)


def diagnosed(case, state=None, changes=None, saved=NODES):
    changes = {
        **(changes or {}),
        ClusterState: state or state_of(case),
        **({case.unknown: Unknown("no answer", Missing.NO_ANSWER)} if case.unknown else {}),
    }
    nodes = {}
    for name, node in saved.items():
        quorum = node.facts[QuorumState]._replace(quorate=case.quorate)
        nodes[name] = node._replace(facts={**node.facts, QuorumState: quorum, **changes})
    n1, n2 = (make_member(name, node, DEFAULT_TARGETS) for name, node in nodes.items())
    if case.view.startswith("on "):
        snapshots = local_snapshots(nodes[case.view.removeprefix("on ")], DEFAULT_TARGETS)
    else:
        snapshots = {
            "all": Snapshots((n1, n2)),
            "n2 unreachable": Snapshots((n1,), (Unreachable("n2", ConnectionFailure.OFF, "off"),)),
            "n2 not saved": Snapshots((n1,), absent=("n2",)),
        }[case.view]
    rules = select_rules(case.select, (*DEMO_FAULTS, *case.ignore))
    diagnosis = diagnose(snapshots, rules, Settings())
    assert not diagnosis.report.broken
    return diagnosis._replace(report=diagnosis.report._replace(only_some_rules=bool(case.select)))


def written(diagnosis, form, *, verbose=False):
    stream = io.StringIO()
    write_report(diagnosis, Options(format=form, color="never", verbose=verbose), stream)
    return stream.getvalue()


@pytest.fixture(autouse=True)
def without_the_scheduler(monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    monkeypatch.setenv("HADOCTOR_WIDTH", "0")


class Said(NamedTuple):
    """What a reader learns from a format."""

    status: str
    errors: int
    warnings: int
    unexamined: str


def read_line(line):
    """Reads the words that the terminal and the page have in common."""
    errors, warnings = (
        int(found[1]) if (found := re.search(rf"(\d+) {word}", line)) else 0
        for word in ("error", "warning")
    )
    status = (
        "healthy" if line.lower().startswith(("healthy", "this node is healthy")) else "unknown"
    )
    if errors or warnings or "not healthy" in line:
        status = "not-healthy"
    return Said(status, errors, warnings, unexamined_in(line))


UNEXAMINED = re.compile(r"; not checked: ([^;:(|\n]+)(?:\(use --all\) ?)?(?=\||$)")
"""The last clause of a verdict, if it lists nodes or services."""


CLIENTS = re.compile(r"; (?:not checked: )?whether clients reach [^|\n]*\)")
"""The clause about the claim that the cluster works, which has no part in the verdict."""


def unexamined_in(line):
    found = UNEXAMINED.search(CLIENTS.sub("", line))
    return found[1].strip() if found else ""


VERDICT = re.compile(
    r"(?im)^(?:(?:this node is )?healthy|no findings, but|no problems|the selected rules"
    r"|\d+ (?:error|warning)).*"
)


def read_terminal(text):
    (line,) = VERDICT.findall(text)
    return read_line(line)


def read_page(page):
    header = parsed(page).find("header")
    (line,) = VERDICT.findall("\n".join(map(words, header)))
    said = read_line(line)
    is_green = header.find("h1").get("class") == "good"
    assert is_green == (said.status == "healthy" or line.split(";")[0].endswith("no problems"))
    return said


def phrase(pairs):
    return ", ".join(f"{service} on {node}" if service else node for node, service in pairs)


def read_json(document):
    health, summary = document["health"], document["summary"]
    assert bool(health["reasons"]) == (health["status"] == "not-healthy")
    assert health["not_checked"] or health["status"] != "unknown"
    pairs = ((item["node"], " and ".join(item["services"])) for item in health["not_examined"])
    return Said(health["status"], summary["errors"], summary["warnings"], phrase(pairs))


def read_metrics(text):
    (status,) = re.findall(r'hadoctor_health{status="(.*)"} 1', text)
    counts = dict(re.findall(r'hadoctor_findings{severity="(\w+)"} (\d+)', text))
    pairs = re.findall(r'hadoctor_not_examined{node="(.*)",service="(.*)"} 1', text)
    return Said(status, int(counts["error"]), int(counts["warning"]), phrase(pairs))


def read_plugin(line):
    line = CLIENTS.sub("", line)
    state = line.split()[1]
    status = "not-healthy"
    if state == "OK":
        is_limited = "only the selected rules" in line or "not checked" in UNEXAMINED.sub("", line)
        status = "unknown" if is_limited else "healthy"
    elif state == "UNKNOWN" and "not healthy" not in line:
        status = "unknown"
    counts = dict(re.findall(r"(\w+)=(\d+);", line))
    return Said(status, int(counts["errors"]), int(counts["warnings"]), unexamined_in(line))


def verdict(diagnosis):
    """Returns what all formats say, and fails if they differ."""
    document = json.loads(written(diagnosis, "json"))
    VALIDATOR.validate({**document, "findings": [], "skipped": []})
    answers = {
        "short": read_terminal(written(diagnosis, "human")),
        "verbose": read_terminal(written(diagnosis, "human", verbose=True)),
        "html": read_page(written(diagnosis, "html")),
        "json-lines": read_json(json.loads(written(diagnosis, "json-lines").splitlines()[-1])),
        "prometheus": read_metrics(written(diagnosis, "prometheus")),
        "nagios": read_plugin(written(diagnosis, "nagios")),
    }
    said = read_json(document)
    assert answers == dict.fromkeys(answers, said)
    ready = next(wait_lines(diagnosis.report, Wait(0, ())))
    is_healthy = bool(re.search(r"s: (this node is )?healthy", ready))
    assert (is_healthy, "not healthy" in ready, unexamined_in(ready)) == (
        said.status == "healthy",
        said.status == "not-healthy",
        said.unexamined,
    )
    return said


def test_all_formats_give_the_same_verdict():
    rng, seen = random.Random(1), set()
    for case in dict.fromkeys(drawn(rng) for _ in range(rounds(70))):
        print(case)
        said = verdict(diagnosed(case))
        if case.has_fault or case.unknown or case.select or case.view.startswith("n2"):
            assert said.status != "healthy"
        seen |= {(said.status, bool(said.errors + said.warnings))}
        seen |= {(said.status, "unexamined")} if said.unexamined else set()
    statuses = "healthy", "not-healthy", "unknown"
    kinds = {(status, detail) for status in statuses for detail in (False, "unexamined")}
    assert seen == {*kinds, ("not-healthy", True)}


def test_a_stopped_service_is_not_healthy_even_if_its_rules_are_ignored(cli):
    for path in shutil.copytree(DEMO, Path("saved")).iterdir():
        saved = json.loads(path.read_text())
        *_, nginx = saved["facts"]["ClusterState"]["resources"]
        nginx |= {"role": "Stopped", "nodes": []}
        path.write_text(json.dumps(saved))
    said = "findings, but the cluster is not healthy: resource 'nginx' is not running"
    for command in ("diagnose", "check"):
        line = f"{command} saved --ignore {','.join(ALL_FAULTS)}"
        done = cli(f"{line} --output html=page --output json=json --output nagios=nagios")
        assert (done.code, done.out.splitlines()[-1]) == (0, f"no {said}")
        headline = parsed(Path("page").read_text()).find(".//h1")
        assert (headline.get("class"), words(headline)) == ("warning", f"No {said}")
        assert json.loads(Path("json").read_text())["health"]["status"] == "not-healthy"
        assert Path("nagios").read_text().startswith(f"HADOCTOR WARNING - no {said} |")
        assert said in cli(f"{line} --format junit").err


@pytest.mark.parametrize(
    ("view", "ending"),
    [("on n2", "; not checked: nginx on n1 (use --all)"), ("on n1", ""), ("all", "")],
)
def test_a_service_on_another_node_is_named_and_changes_no_state(view, ending):
    diagnosis = diagnosed(Case(view=view))
    last = written(diagnosis, "human").splitlines()[-1]
    subject = "this node is " if ending else ""
    assert last == f"{subject}healthy: 2 of 2 nodes online, quorate, 4 resources running{ending}"
    assert written(diagnosis, "nagios").startswith(f"HADOCTOR OK - no errors or warnings{ending} |")
    for form in ("human", "nagios"):
        assert exit_code(diagnosis.report, Options(format=form)) == 0


def test_watching_shows_a_fault_that_has_no_finding(cli, monkeypatch):
    cases = [Case(nginx, ignore=ALL_FAULTS) for nginx in ("running", "stopped", "stopped")]

    def poll(collector, progress):
        if not cases:
            raise KeyboardInterrupt
        return diagnosed(cases.pop(0))

    monkeypatch.setattr("hadoctor.cli.diagnose_watch.Collector.poll", poll)
    monkeypatch.setattr("hadoctor.cli.diagnose_watch.time.sleep", lambda seconds: None)
    lines = VERDICT.findall(cli("diagnose --watch").out)
    assert [read_line(line).status for line in lines] == ["healthy", "not-healthy"]


def test_an_invariant_that_was_not_observed_is_unknown_everywhere():
    diagnosis = diagnosed(Case())
    first, *others = diagnosis.report.health.observations
    health = Health((first._replace(status=Status.NOT_SEEN, text="no answer"), *others))
    diagnosis = diagnosis._replace(report=diagnosis.report._replace(health=health))
    assert verdict(diagnosis).status == "unknown"
    assert written(diagnosis, "nagios").startswith("HADOCTOR UNKNOWN - no answer |")


def test_a_node_that_was_just_lost_is_a_fault_before_any_rule_sees_it():
    diagnosis = diagnosed(Case())
    account = Account(headline="n2 has stopped answering", lost=("n2",))
    diagnosis = diagnosis._replace(report=diagnosis.report._replace(account=account))
    assert verdict(diagnosis) == Said("not-healthy", 0, 0, "")


def test_the_exit_code_of_the_plugin_is_the_state_in_its_line(cli):
    done = cli(f"diagnose {FIXTURES}/bundles/healthy-crmsh4.tar.xz --format nagios")
    assert (done.code, done.out.split()[1]) == (3, "UNKNOWN")


def running(name, agent, *nodes, **fields):
    return [ResourceState(name, agent, "Started", (node,), **fields) for node in nodes]


IN_BUNDLE = {"parent_kind": "bundle", "parents": ("shop",)}
DISK = running("disk", "ocf:heartbeat:Filesystem", "n2")


@pytest.mark.parametrize(
    ("resources", "named"),
    [
        (
            running("ip", "ocf:heartbeat:IPaddr2", "n2"),
            "whether clients reach ip (use --all to examine n2)",
        ),
        (running("ping", "ocf:pacemaker:ping", "n2"), ""),
        (DISK, "disk on n2 (use --all)"),
        (DISK + running("app", "systemd:app", "n2"), "app on n2 (use --all)"),
        (running("db", "ocf:heartbeat:pgsql", "n1", "n2", "far"), "db on far and n2 (use --all)"),
        (running("db", "ocf:heartbeat:pgsql", "far"), "db on far"),
        (
            running("shop-podman-0", "ocf:heartbeat:podman", "n2", **IN_BUNDLE)
            + running("httpd", "ocf:heartbeat:apache", "shop-0", **IN_BUNDLE),
            "shop on n2 (use --all)",
        ),
        (
            [item for name in "abcd" for item in running(name, "systemd:app", "n2")],
            "a, b and 2 more on n2 (use --all)",
        ),
    ],
)
def test_which_resources_are_named(resources, named):
    nodes = (*STATE.nodes, NodeState("far", online=True, type="remote"))
    state = STATE._replace(resources=(*STATE.resources, *resources), nodes=nodes)
    last = written(diagnosed(Case(view="on n1", select=("FW",)), state), "human").splitlines()[-1]
    assert last.partition("; not checked: ")[2] == named


def test_pasted_text_is_never_called_healthy(cli):
    text = next(
        path for path in (FIXTURES / "pasted/status-healthy").iterdir() if path.name != "expected"
    )
    done = cli(f"diagnose {text} --output html=page --output json=json --output nagios=nagios")
    headline = words(parsed(Path("page").read_text()).find(".//h1"))
    assert done.out.splitlines()[-1] == headline.lower()
    assert headline.startswith("This looks normal")
    assert json.loads(Path("json").read_text())["health"]["status"] == "unknown"
    assert Path("nagios").read_text().startswith("HADOCTOR OK - no errors or warnings; pasted text")
