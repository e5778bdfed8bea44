"""The advice for a split brain never says to stop a side that may have the only copy of recent writes."""

import json

import pytest

from hadoctor.engine.registry import rule_of
from tests.examples import check
from tests.rules.cases import examples

RULE = rule_of("RUN102")
(EXAMPLE,) = examples(RULE, "Bad")
TWO_QUORATE_SIDES = {"QuorumState": {"quorate": True, "rival_ids": [2]}}


@pytest.mark.parametrize("facts", [{}, TWO_QUORATE_SIDES], ids=["a lost node", "two quorate sides"])
@pytest.mark.parametrize(
    ("role", "has_replicas"), [("Started", False), ("Promoted", True), ("Slave", True)]
)
def test_replicated_data_is_backed_up_before_anything_stops(facts, role, has_replicas, tmp_path):
    known = json.loads(EXAMPLE.facts.replace("Started", role))
    report = check(
        EXAMPLE.text,
        name=EXAMPLE.name,
        rules=(RULE,),
        folder=tmp_path,
        facts=json.dumps(known | facts),
    )
    (reported,) = report.findings
    advice = reported.finding.fix.title
    assert ("back up" in advice, advice.startswith("stop ")) == (has_replicas, not has_replicas)
