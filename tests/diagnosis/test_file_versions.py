"""Nodes are grouped by their corosync.conf, and one that does not parse is compared by its lines."""

import pytest

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.facts.file_versions import group_by_conf
from hadoctor.model.corosync import CorosyncFile
from hadoctor.source import Source
from hadoctor.target import DEFAULT_COROSYNC
from tests.collect.probe.worlds import CONF
from tests.diagnosis.recorded import diagnosed, recorded
from tests.repair.states.model import Model
from tests.repair.states.runs import Diagnoser
from tests.repair.states.state import STOPS, State


def files(*texts):
    subjects = (corosync_subject(Source("conf", text.encode()), DEFAULT_COROSYNC) for text in texts)
    return dict(enumerate(subject.facts.get(CorosyncFile) for subject in subjects))


@pytest.mark.parametrize("line", ["token: 9000", "config_version: 2", "}", "junk"])
def test_versions(line):
    other = CONF.replace("totem {", f"totem {{\n{line}")
    assert group_by_conf(files(CONF, other, f"# a copy\n{CONF}", other)) == [(0, 2), (1, 3)]


def test_the_caller_can_keep_further_files_apart():
    versions = group_by_conf(
        files(CONF, CONF + "logging {\n}\n"), lambda file: file.sections("logging")
    )
    assert versions == [(0,), (1,)]


def differing_lines(old, new, on=("n2",)):
    nodes = recorded("healthy")
    for name, node in nodes.items():
        conf = node["texts"]["corosync.conf"]
        conf["text"] = f"totem {{\n{new if name in on else old}\n}}\n{conf['text']}"
    causes = diagnosed(nodes).report.causes
    return [line for cause in causes for hint in cause.leads for line in hint.details]


def test_a_file_that_does_not_parse_is_compared_with_one_that_does():
    assert differing_lines("token: 9000", "token {") == [
        "- line 2: token: 9000",
        "+ line 2: token {",
    ]
    assert not differing_lines("token: 9000", "token {", on=("n1", "n2", "n3"))
    assert not differing_lines("token: 9000", "token: 8000")


@pytest.mark.parametrize(
    "damaged", ["key Zq81xSecret", "key = Zq81xOther", "key: Zq81xOther\n}", "Zq81xSecret"]
)
def test_secrets_are_masked(damaged):
    lines = differing_lines("key: Zq81xSecret", damaged)
    assert lines
    assert "Zq81x" not in "".join(lines)


@pytest.mark.parametrize("size", [2, 3])
@pytest.mark.parametrize("faults", [("brace",), ("brace", "new key"), ("brace", "no key")])
def test_the_key_is_compared_although_the_file_does_not_parse(size, faults):
    model = Model(State(size, faults, everywhere=False, others=STOPS, n2=STOPS))
    findings = Diagnoser(model, "n1", is_local=False).poll().report.findings
    assert sum(reported.code == "CLU002" for reported in findings) == len(faults) - 1
