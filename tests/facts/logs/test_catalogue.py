"""Runs the sample lines of every known message."""

import re

import pytest

from hadoctor.facts.logs.catalogue import (
    clues,
    kind_of_symptom,
    message_kinds,
    search_keys,
    vocabulary,
)
from hadoctor.facts.logs.events import read_events
from hadoctor.facts.logs.records import Record, read_text_log
from hadoctor.facts.logs.scan import Scanner
from tests.patience import ends

WORDINGS = [(kind, one) for kind in message_kinds("node").values() for one in kind.wordings]
ALSO = {"failed-stop": ["failed"]}
"""The only lines that give two events."""


def read(line):
    return list(read_events("log", read_text_log(line, clues("node"), 1e9, 0), 0))


@pytest.mark.parametrize(("kind", "wording"), WORDINGS, ids=[one.clue for _, one in WORDINGS])
def test_samples(kind, wording):
    assert len(wording.clue) > 5
    assert wording.samples
    for line, expected in wording.samples:
        values = dict(one.split("=", 1) for one in expected.split("; ") if one)
        assert kind._replace(wordings=[wording]).values(line) == values
        assert [one.kind for one in read(line)] == [*ALSO.get(kind.event, ()), kind.event]


@pytest.mark.parametrize("kind", message_kinds("history").values(), ids=message_kinds("history"))
def test_samples_for_history(kind):
    """Here a line may give several events."""
    assert kind.wordings
    for wording in kind.wordings:
        assert len(wording.clue) > 5
        assert wording.samples
        for line, expected in wording.samples:
            values = dict(one.split("=", 1) for one in expected.split("; ") if one)
            assert kind._replace(wordings=[wording]).values(line) == values
            assert kind.event in [
                e.kind for e in read_events("", [Record(1, line)], 0, history=True)
            ]
            scanner = Scanner(search_keys(), (0, 0), 1e9)
            scanner.add("log", [f"Jan  1 00:00:00 n1 {line}".encode()])
            assert line.encode() in scanner.scans()[0].text


def test_kinds_are_complete():
    for kind in message_kinds("node").values():
        assert kind.wordings
        assert (
            bool(kind.meaning) == bool(kind.where_to_look) == (kind_of_symptom(kind.name) is kind)
        )
        assert re.search(kind.pattern, kind.wordings[-1].samples[0][0], re.I)


@pytest.mark.parametrize(
    "line",
    [
        "corosync: [KNET  ] host: host: 2 has 1 active links",
        "corosync: [QUORUM] This node is within the primary component and will provide service.",
        "pacemaker-controld: notice: Result of monitor operation for db on n1: Cancelled",
        "pacemaker-controld: notice: Result of stop operation for db on n1: 0 (ok)",
        "pacemaker-controld: info: pacemaker-controld[117] exiting with status 0 (OK)",
        "systemd: corosync.service: Main process exited, code=killed, status=15/TERM",
        "kernel: Out of memory: Killed process 1713 (java) total-vm:15720kB",
        "crmd: error: Failed to receive meta-data for ocf:heartbeat:galera",
        "corosync: [TOTEM ] entering GATHER state from 6(failed to receive).",
        "corosync: [KNET  ] crypto: Packet failed to decrypt with crypto config 1",
        "pacemaker-controld: info: Transition 37 aborted: Quorum lost | complete=true",
        "lrmd: debug: operation_finished: vip_stop_0:4743:stderr [ -- empty -- ]",
        "chronyd: System clock was stepped by -0.000236 seconds",
        "pacemakerd: info: Could not connect to Corosync CMAP: CS_ERR_LIBRARY (retrying in 1s)",
    ],
)
def test_ordinary_lines_tell_nothing(line):
    assert read(line) == []


def test_a_permissive_denial_is_harmless():
    line = "audit: avc:  denied  { map } for scontext=system_u:system_r:pacemaker_t:s0 permissive=1"
    assert [message_kinds()[event.kind].harmless for event in read(line)] == [True]


def test_newer_pacemaker_archives_in_the_past_tense():
    (found,) = read("pacemaker-based: error: Archived unusable file cib.xml as cib.auto.lkb4Dc")
    assert found.kind == "cib-discarded"


def test_what_an_agent_says_is_not_about_corosync():
    (found,) = read("pacemaker-fenced: warning: fence_x[1] stderr: [ Unable to decrypt the key ]")
    assert found.kind == "fence-agent"


def test_secrets_are_masked_in_lines_and_values():
    (found,) = read("Result of start operation for db on n1: error, password=hunter2")
    assert "hunter2" not in repr(found)
    assert found.values["cause"].startswith("error, password=*")


def test_the_vocabulary_has_words_as_they_are_logged():
    assert {"token", "Token", "RECEIVE", "fenced"} <= vocabulary()


def test_patterns_are_quick():
    every = [one for kind in message_kinds("history").values() for one in kind.wordings]
    starts = [line[: len(line) * 3 // 4] for one in every for line, _ in one.samples]
    with ends():
        for start in (*starts, *(one.clue for one in every)):
            list(read_events("log", [Record(1.0, (start * 400)[:2000])], 0, history=True))
