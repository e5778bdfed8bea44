"""The facts of a node as a file: they load unchanged but without secrets; hostile files are
rejected."""

from __future__ import annotations

import contextlib
import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hadoctor.cli.exit import Exit
from hadoctor.collect.inputs.files import subjects_in_text
from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.saved_facts import _load_fact, dump_facts, load_facts
from hadoctor.collect.inputs.snapshot import CIB, CONF, NodeSnapshot, NodeText
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.serialize import LoadError
from hadoctor.facts.subject import Input, Subject
from hadoctor.target import DEFAULT_TARGETS

NODE = NodeSnapshot(
    "n1",
    1000.5,
    {
        CONF: NodeText(
            "/etc/corosync/corosync.conf", b"totem {\n    version: 2\n    key: geheim\n}\n"
        ),
        CIB: NodeText(
            "cibadmin --query",
            b'<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources>'
            b'<primitive id="f" class="stonith" type="fence_x"><instance_attributes id="i">'
            b'<nvpair id="p" name="passwd" value="geheim"/></instance_attributes></primitive>'
            b"</resources><constraints/></configuration></cib>",
        ),
    },
    {Identity: Identity(hostname="n1")},
)


def test_saved_nodes_share_equal_facts() -> None:
    """The results of the rules are shared only for the same objects."""
    saved = dump_facts(NODE).encode()
    first, second = (
        list(node_subjects(load_facts(saved), DEFAULT_TARGETS, name))[-1] for name in "ab"
    )
    assert first.facts.get(Identity) == NODE.facts[Identity]
    assert first.facts.get(Identity) is second.facts.get(Identity)


def test_it_comes_back() -> None:
    node = load_facts(dump_facts(NODE).encode())
    assert (node.name, node.collected_at) == ("n1", 1000.5)
    assert node.facts == NODE.facts
    assert node.texts.keys() == NODE.texts.keys()


def test_no_secret_is_in_it() -> None:
    assert "geheim" not in dump_facts(NODE)


def test_it_is_known_and_checked() -> None:
    found = list(subjects_in_text("n1.json", dump_facts(NODE).encode(), DEFAULT_TARGETS))
    assert [one.input.kind for one in found if isinstance(one, Subject)] == [
        "corosync.conf",
        "cib",
        "node",
    ]
    report = run(found, select_rules())
    assert not report.broken
    assert {r.finding.at.source.name.partition(":")[0] for r in report.findings} == {"n1.json"}


def test_unknown_facts_come_back_with_their_reason() -> None:
    node = load_facts(dump_facts(NODE._replace(facts={Identity: Unknown("no root")})).encode())
    assert node.facts[Identity] == Unknown("no root")


@pytest.mark.parametrize(
    "change",
    [
        {"facts": 5},
        {"facts": {"Identity": 5}},
        {"facts": {"Identity": {"hostname": 5}}},
        {"facts": {"Identity": {"nothing": 5}}},
        {"texts": {"corosync.conf": {"origin": 1}}},
        {"texts": []},
        {"format": "hadoctor-facts-99"},
    ],
    ids=str,
)
def test_what_does_not_fit_is_refused(change: dict[str, object]) -> None:
    data = {**json.loads(dump_facts(NODE)), **change}
    with pytest.raises(LoadError):
        load_facts(json.dumps(data).encode())
    first, *more = subjects_in_text(
        "x.json", json.dumps({"format": "hadoctor-facts-1", **data}).encode(), DEFAULT_TARGETS
    )
    assert isinstance(first, (Input, Subject))
    assert all(isinstance(one, Subject) for one in more)


DEEP = '{"format": "hadoctor-facts-1", "facts": {"Identity": ' + "[" * 100_000
HOSTILE = {
    "is not JSON": ('{"format": "hadoctor-facts-1", "facts"', "is not JSON"),
    "deep": (DEEP, "is not JSON"),
    "not a number": (
        '"Storage": {"rooms": [{"path": "/", "total": NaN, "free": 1}]}',
        "rooms[0].total",
    ),
    "endless": ('"Clock": {"age": 1e999}', "facts.Clock.age"),
    "huge": (
        '"Storage": {"rooms": [{"path": "/", "total": 1' + "0" * 400 + "}]}",
        "rooms[0].total",
    ),
    "more than huge": ('"Clock": {"age": 1' + "0" * 5000 + "}", "is not JSON"),
    "unknown in the middle": (
        '"Identity": {"hostname": {"unknown": "x"}}',
        "facts.Identity.hostname",
    ),
    "a list for a text": ('"Identity": {"hostname": ["n1"]}', "facts.Identity.hostname"),
    "a text for a list": ('"Names": {"answers": "n1"}', "facts.Names.answers"),
    "deep inside": ('"Names": {"answers": [{"name": "n1"}, {"name": []}]}', "answers[1].name"),
}
"""Texts, or facts in one, with a part of the answer."""


def test_deep_facts_are_rejected() -> None:
    """How deeply JSON can be nested depends on the release of Python."""
    data: list[Any] = []
    for _ in range(5000):
        data = [data]
    with pytest.raises(LoadError, match=r"facts.Identity is nested too deeply"):
        _load_fact(Identity, data)


@pytest.mark.real
@pytest.mark.parametrize("name", HOSTILE)
def test_hostile_files_have_an_answer(name: str, tmp_path: Path) -> None:
    """With its place, and the exit code for unreadable files."""
    text, place = HOSTILE[name]
    if not text.startswith("{"):
        text = f'{{"format": "hadoctor-facts-1", "node": "n1", "facts": {{{text}}}}}'
    file = tmp_path / "n1.json"
    file.write_text(text)
    command = [sys.executable, "-m", "hadoctor", "check", str(file)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert done.returncode == Exit.INPUT, done
    assert f"{file}: not checked: " in done.stdout
    assert place in done.stdout
    assert "Traceback" not in done.stderr


@given(st.binary(max_size=300))
def test_no_bytes_raise_anything_else(data: bytes) -> None:
    with contextlib.suppress(LoadError):
        load_facts(b'{"format": "hadoctor-facts-1", "facts": ' + data)


def test_a_file_that_is_not_saved_facts_stays_what_it_is(tmp_path: Path) -> None:
    (one,) = subjects_in_text("corosync.conf", b"totem {\n}\n", DEFAULT_TARGETS)
    assert isinstance(one, Subject)
    assert one.input.kind == "corosync.conf"


@pytest.mark.parametrize("name", ["community", "token", "access_key", "api_token", "pasword"])
def test_masking_hides_tokens_and_changes_no_finding(name) -> None:
    cib = NODE.texts[CIB].data.replace(b"passwd", name.encode()).replace(b"geheim", b"it's-Zq7Xw9")
    key = b"".join(b"%d" % one for one in range(100)).replace(b"1", b"abcdef")
    conf = b"totem {\n    version: 2\n    token: 300\n    key: %s # old }\n}\n" % key
    texts = {CONF: NodeText("corosync.conf", conf), CIB: NodeText("cibadmin --query", cib)}
    node = NODE._replace(texts=texts, facts={Identity: Unknown("failed: -P it's-Zq7Xw9")})
    saved = dump_facts(node)
    assert "Zq7Xw9" not in saved
    assert key[:20].decode() not in saved

    def findings(one):
        return [
            str(found)
            for found in run(node_subjects(one, DEFAULT_TARGETS), select_rules()).findings
        ]

    assert findings(load_facts(saved.encode())) == findings(node) != []
