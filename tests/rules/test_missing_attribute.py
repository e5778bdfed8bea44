"""What CON014 says about a comparison with an attribute that nothing sets."""

import pytest

import hadoctor

TEXT = "node a\nprimitive web nginx\nlocation l web rule -inf: pingd {} 1\nproperty stonith-enabled=true\n"


@pytest.mark.parametrize(
    ("operation", "effect"), [("ne", "true on every node"), ("lt", "never true")]
)
def test_only_inequality_holds(operation, effect):
    findings = hadoctor.check_text(TEXT.format(operation)).findings
    (reported,) = (reported for reported in findings if reported.code == "CON014")
    assert effect in reported.finding.why
