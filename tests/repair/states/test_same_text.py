"""`diagnose --fix` corrects what `check --fix` corrects, to the same text."""

from pathlib import Path

import pytest

from hadoctor.engine import fix as engine
from hadoctor.engine.registry import select_rules
from hadoctor.finding import Applicability, Severity
from hadoctor.repair.choose.wanted import corrected
from hadoctor.repair.observe.conf_checks import why_rejected
from hadoctor.repair.work.actions import CONF
from hadoctor.target import DEFAULT_COROSYNC, DEFAULT_TARGETS
from tests.repair.distribute.hosts import host
from tests.repair.fake_clock import fake_clock

from .model import Model
from .runs import connect_to, fix
from .state import RUNS, STOPS, State

__all__ = ["fake_clock"]
CORPUS = Path(__file__).parents[3] / "fixtures/corpus/corosync"
SLIPS = {
    "no-break spaces": ("\nname", "\n\u00a0\u00a0name"),
    "a byte order mark": ("totem {", "\ufefftotem {"),
    "a comment behind a number": ("token: 3000", "token: 3000 # ms"),
    "a comment behind a brace": ("quorum {", "quorum { # votes"),
    "a comment of C": ("quorum {", "// votes\nquorum {"),
    "a semicolon": ("token: 3000", "token: 3000;"),
    "quotes": ("token: 3000", 'token: "3000"'),
    "a quoted provider": ("corosync_votequorum", '"corosync_votequorum"'),
    "an equals sign": ("token: 3000", "token = 3000"),
    "a brace on the next line": ("quorum {", "quorum\n{"),
    "a key twice": ("token: 3000", "token: 5000\ntoken: 3000"),
    "no version": ("version: 2\n", ""),
    "an old version": ("version: 2", "version: 1"),
    "a misspelt key": ("two_node:", "two_nodes:"),
    "a misspelt section": ("quorum {", "quorom {"),
    "no provider": ("provider: corosync_votequorum\n", ""),
    "no node ID": ("nodeid: 2\n", ""),
    "a word for a number": ("two_node: 1", "two_node: yes"),
    "a netmask": ("10.0.0.2", "10.0.0.2/24"),
}


@pytest.mark.sweep
@pytest.mark.parametrize("ssh", [True, False], ids=["ssh", "no ssh"])
@pytest.mark.parametrize("daemons", [RUNS, STOPS])
@pytest.mark.parametrize("slip", SLIPS.values(), ids=SLIPS)
def test_all_nodes_have_the_slip(slip, daemons, ssh, monkeypatch):
    connect_to(model := Model(State(2, (), True, daemons, daemons)), monkeypatch)
    wrong = model.conf.decode().replace(*slip).encode()
    check = engine.make_checker(CONF, select_rules(), DEFAULT_TARGETS)
    kinds = frozenset({Applicability.SAFE, Applicability.UNSAFE})
    expected = engine.fix(wrong, check, kinds, lowest=Severity.WARNING).data
    assert expected != wrong
    for node in model.nodes.values():
        node.write(CONF, wrong)
    for name in ["n1"] if ssh else model.nodes:
        assert not fix(model, name, ssh=ssh).failed
    assert {node.files[CONF] for node in model.nodes.values()} == {expected}


@pytest.mark.sweep
@pytest.mark.parametrize("path", sorted(CORPUS.glob("*.conf")), ids=lambda path: path.stem)
def test_a_file_of_the_corpus(path):
    """The repair may go further than the safe fixes, but it leaves none of them out."""
    text, check = path.read_bytes(), engine.make_checker(CONF, select_rules(), DEFAULT_TARGETS)

    def with_safe_fixes(data):
        return engine.fix(
            data, check, frozenset({Applicability.SAFE}), lowest=Severity.WARNING
        ).data

    report = check(text)
    wanted = corrected(
        [host(1, text)], report.findings, report.checked | {item.code for item in report.skipped}
    )
    result = wanted.conf.source.data if wanted else text
    expected = with_safe_fixes(result)
    assert expected == result or (wanted is None and why_rejected(expected, DEFAULT_COROSYNC))
