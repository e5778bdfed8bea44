"""Runs the sample lines of the messages that explain a failure."""

import re

import pytest

from hadoctor.condition import Condition
from hadoctor.facts.logs.catalogue import match_line, message_kinds
from hadoctor.facts.logs.explanations import NODE_PLACEHOLDER, explain_kind, explain_message
from tests.patience import ends

EVERY = message_kinds()
WORDINGS = [(kind, one) for kind in message_kinds("cause").values() for one in kind.wordings]


def test_each_sample_is_read_by_its_own_entry():
    for kind, wording in WORDINGS:
        assert len(wording.clue) > 4, wording
        assert wording.samples
        for line, expected in wording.samples:
            values = dict(one.split("=", 1) for one in expected.split("; ") if one)
            assert kind._replace(wordings=[wording]).values(line) == values
            assert next(match_line(line, "cause"))[0].event == kind.event, line


def test_entries_are_complete():
    for name, kind in EVERY.items():
        assert bool(kind.explanation) == bool(kind.next_step), name
        assert {
            *kind.resolved_by.split(),
            *kind.followed_by.split(),
            *kind.cancelled_by.split(),
        } <= set(EVERY), name
        for line, _ in (
            sample for one in kind.wordings for sample in one.samples if kind.explanation
        ):
            meant = explain_kind(name, kind.values(line))
            assert "{" not in meant.sentence + meant.next_step
            required = re.findall(r"\{(\w+)", re.sub("<<.*?>>", "", kind.explanation))
            assert set(required) <= {NODE_PLACEHOLDER, *kind.values(line)}, line


def test_an_exit_reason_is_explained():
    meant = explain_message("Couldn't unmount /srv/it's, giving up!")
    assert meant.sentence.startswith("/srv/it's could not be unmounted")
    assert "fuser -vm '/srv/it'\"'\"'s'" in meant.next_step
    assert meant.causes == Condition.RESOURCE_DOWN


@pytest.mark.parametrize(
    "reason", ["", "all is well", "error: new", "link: host: 1 link: 0 is down"]
)
def test_only_a_known_cause_is_explained(reason):
    assert explain_message(reason) is None


def test_what_an_agent_says_is_not_about_corosync():
    assert explain_message("Unable to decrypt the volume", "vault") is None
    assert explain_message("corosync: [KNET  ] rx: Unable to decrypt packet").name == "key-differs"


def test_patterns_are_quick():
    starts = [line[: len(line) * 3 // 4] for _, one in WORDINGS for line, _ in one.samples]
    with ends():
        for start in (*starts, *(one.clue for _, one in WORDINGS)):
            explain_message(start * 400)
            explain_message("a/" * 900 + start)
