"""A diagnosis says where it could not look for changes."""

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import local_snapshots
from hadoctor.diagnosis.hints.changes import with_changes
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.target import DEFAULT_TARGETS
from tests.diagnosis.test_changes import FAILED, MISSING, T


def test_what_could_not_be_searched_is_named_once():
    late = Unknown("no answer within 10 s", Missing.NO_ANSWER)
    for fact, what in (
        (Changes(why_not_searched={"files": late}), "changes to files"),
        (late, "changes"),
    ):
        snapshots = local_snapshots(NodeSnapshot("n1", T, {}, {Changes: fact}), DEFAULT_TARGETS)
        first, second = with_changes([MISSING, FAILED], snapshots)
        assert [one.text for one in first.leads] == [f"not checked: {what} (no answer within 10 s)"]
        assert not second.leads
