"""`history` learns whether a log has an unknown error without working out all of its complaints."""

import pytest

from hadoctor.facts.logs import complaints
from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.events import read_events
from hadoctor.facts.logs.records import Record

PREFIX = "2020-01-01T10:00:00+0000 n1 "
KNOWN_LINES = [
    line
    for kind in message_kinds().values()
    for wording in kind.wordings
    for line, _ in wording.samples
]


def has_error(line):
    records = [Record(1.0, line)]
    events = list(read_events("journal", records, 0, history=True))
    return complaints.has_unrecognised_error(records, events)


def test_the_answer_is_that_of_the_complaints():
    # Without one of its letters, a message is no longer known, but keeps a level such as "error".
    lines = [*KNOWN_LINES, *(line.replace("n", "m") for line in KNOWN_LINES)]
    errors = [
        line
        for line in lines
        if any(
            map(complaints.is_unrecognised_error, complaints.find_complaints([Record(1.0, line)]))
        )
    ]
    assert 0 < len(errors) < len(lines)
    assert list(filter(has_error, lines)) == errors


@pytest.mark.parametrize("message", ["notice: Nothing special", "warning: Something odd"])
def test_a_log_without_errors_is_not_searched_for_complaints(monkeypatch, message):
    monkeypatch.delattr(complaints, "find_complaints")
    assert not has_error(f"{PREFIX}pacemaker-controld[7]:  {message}")
