"""Suppressions by comment: what they apply to, and that unused ones are reported."""

from __future__ import annotations

import pytest

from tests.examples import check, codes

TEXT = """\
{first}
totem {{
    {second}
    tokn: 5
}}
"""


def found(first: str = "", second: str = "") -> tuple[list[str], int, list[str]]:
    report = check(TEXT.format(first=first, second=second))
    only = [code for code in codes(report) if code in ("COR005", "SEC001")]
    return only, report.suppressed, [u.why for u in report.unused]


def test_without() -> None:
    assert found() == (["SEC001", "COR005"], 0, [])


@pytest.mark.parametrize(
    "comment",
    [
        "# hadoctor: ignore[COR005]",
        "# hadoctor: ignore[COR005] it is meant",
        "# hadoctor: ignore[cor005, TOT001] until 2999-01-01 it is meant",
        "#hadoctor:ignore[COR005]",
    ],
)
def test_on_the_line_above(comment: str) -> None:
    assert found(second=comment) == (["SEC001"], 1, [])


def test_for_the_whole_file() -> None:
    assert found(first="# hadoctor: ignore-file[COR005,SEC001]")[:2] == ([], 2)


def test_another_line_is_not_covered() -> None:
    kept, suppressed, unused = found(first="# hadoctor: ignore[COR005]")
    assert "COR005" in kept
    assert suppressed == 0
    assert unused == ["unused suppression"]


def test_a_day_that_has_passed() -> None:
    kept, _, unused = found(second="# hadoctor: ignore[COR005] until 2020-01-01")
    assert "COR005" in kept
    assert unused == ["suppression expired on 2020-01-01"]


@pytest.mark.parametrize(
    ("comment", "why"),
    [
        ("# hadoctor: ignore[COR005] until 2026-13-45", "'2026-13-45'"),
        ("# hadoctor: ignore[COR005] until 1.3.2999 why", "'1.3.2999'"),
        ("# hadoctor: ignore[COR005] until 2999-3-1", "'2999-3-1'"),
        ("# hadoctor: ignore[COR005] until the switch comes", "YYYY-MM-DD"),
        ("# hadoctor: ignore[COR005] until", "YYYY-MM-DD"),
        ("# hadoctor: ignore[COR005] it is meant until 2999-02-30", "'2999-02-30'"),
        ("# hadoctor: ignore", "ignore[CODES]"),
        ("# hadoctor: ignore[]", "ignore[CODES]"),
        ("# hadoctor: ignore COR005", "ignore[CODES]"),
        ("# hadoctor: ignroe[COR005]", "ignore[CODES]"),
        ("# hadoctor: disable=COR005", "ignore[CODES]"),
    ],
)
def test_a_wrong_form_is_reported_and_not_applied(comment: str, why: str) -> None:
    kept, suppressed, unused = found(second=comment)
    assert "COR005" in kept
    assert suppressed == 0
    assert len(unused) == 1
    assert why in unused[0]


def test_other_comments_are_not_suppressions() -> None:
    assert found(second="# hadoctor: says that this key is unknown") == (
        ["SEC001", "COR005"],
        0,
        [],
    )


def test_a_day_in_the_reason_counts() -> None:
    _, _, unused = found(second="# hadoctor: ignore[COR005] meant until 2020-01-01")
    assert unused == ["suppression expired on 2020-01-01"]


def test_a_comment_of_several_lines() -> None:
    text = """\
<cib validate-with="pacemaker-3.9"><configuration><crm_config>
<cluster_property_set id="o">
<!-- hadoctor: ignore[FEN001] a lab
     without power switches -->
<nvpair id="o1" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration></cib>
"""
    assert check(text.replace("ignore[", "see["), name="cib.xml").suppressed == 0
    assert check(text, name="cib.xml").suppressed == 1


def test_a_comment_and_a_blank_line_may_stand_between() -> None:
    comment = "# hadoctor: ignore[COR005] why\n    # another\n"
    assert found(second=comment) == (["SEC001"], 1, [])
