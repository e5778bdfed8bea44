"""One cause, one finding: what people see if several findings say the same."""

from __future__ import annotations

import pytest

from hadoctor.defect import Obsolete
from hadoctor.finding import Blocks, Finding, FindingKind, Note, Reported, Severity
from hadoctor.report import fold as module
from hadoctor.report.fold import fold, merge_across_files
from hadoctor.rule import Findings, rule
from hadoctor.source import Source, Span
from hadoctor.thing import Thing, option, resources

ONE, TWO = (Source(name, b"line\n" * 9) for name in ("one", "two"))
BOTH = "BOTH"


@pytest.fixture(autouse=True)
def rules(monkeypatch: pytest.MonkeyPatch) -> None:
    """FEN900 covers HALF1 and all of the group OLD; HALF1 and FEN900 cover each other."""

    def nothing() -> Findings:
        yield from ()

    known = {
        "FEN900": rule("FEN900", severity=Severity.ERROR, covers=("HALF", "OLD"))(nothing),
        "HALF1": rule("HALF1", severity=Severity.ERROR, covers=("FEN900",))(nothing),
    }
    monkeypatch.setattr(module, "rule_of", known.get)


def found(
    code: str,
    line: int = 1,
    *,
    source: Source = ONE,
    severity: Severity = Severity.ERROR,
    group: str = "",
    about: tuple[Thing, ...] = (),
    blocks: Blocks | None = None,
    notes: tuple[Note, ...] = (),
    data: object = None,
) -> Reported:
    at = Span(source, line * 5 - 5, line * 5 - 1)
    finding = Finding("x", at, notes=notes, about=about, blocks=blocks, data=data)
    return Reported(code, "x", severity, finding, group=group)


def codes(*findings: Reported) -> list[tuple[str, list[str]]]:
    return [(one.reported.code, [c.code for c in one.covered]) for one in fold(findings)]


def test_a_finding_covers_others_of_its_file() -> None:
    elsewhere = found("HALF2", source=TWO)
    assert codes(found("HALF2"), found("FEN900"), found("NEW1", group="OLD"), elsewhere) == [
        ("FEN900", ["HALF2", "NEW1"]),
        ("HALF2", []),
    ]


def test_a_note_brings_the_other_file_in() -> None:
    cover = found("FEN900", notes=(Note(Span(TWO, 0, 4), ""),))
    assert codes(cover, found("HALF2", source=TWO)) == [("FEN900", ["HALF2"])]


def test_two_that_cover_each_other_do_not_both_disappear() -> None:
    assert codes(found("HALF1"), found("FEN900")) == [("HALF1", ["FEN900"])]
    assert codes(found("FEN900"), found("HALF1")) == [("FEN900", ["HALF1"])]


def test_what_is_worse_is_shown() -> None:
    cover = found("FEN900", severity=Severity.WARNING)
    assert len(codes(cover, found("HALF2"))) == 2
    blocking = found("HALF2", severity=Severity.WARNING, blocks=Blocks.START)
    assert len(codes(cover, blocking)) == 2


def test_both_have_to_be_about_the_same() -> None:
    token, votes = (option("totem.token"),), (option("quorum.votes"),)
    assert len(codes(found("FEN900", about=token), found("HALF2", about=votes))) == 2
    assert len(codes(found("FEN900", about=token + votes), found("HALF2", about=token))) == 1
    assert len(codes(found("FEN900", about=token), found("HALF2"))) == 1


def test_what_is_about_more_resources_is_shown() -> None:
    one, both, same = resources("a"), resources("a", "b"), (option("op.monitor"),)
    assert len(codes(found("FEN900", about=one), found("HALF2", about=both))) == 2
    assert len(codes(found("FEN900", about=both), found("HALF2", about=one))) == 1
    assert len(codes(found("FEN900", about=one + same), found("HALF2", about=both + same))) == 1


def test_obsolete_settings_are_one_finding_a_file() -> None:
    ring = found("A1", 6, severity=Severity.INFO, data=Obsolete("ringnumber", "3"))
    mode = found("A2", 7, severity=Severity.WARNING, data=Obsolete("rrp_mode", "3.1"))
    other = found("A1", 6, source=TWO, data=Obsolete("ringnumber", "3"))
    together, alone = fold([ring, mode, other])
    assert alone.reported is other
    assert together.reported.severity is Severity.WARNING
    assert together.covered == (mode,)
    assert together.reported.finding.message == (
        "2 settings have no effect since corosync 3.1: ringnumber (line 6), rrp_mode (line 7)"
    )


def test_a_mistake_is_not_merged_under_advice() -> None:
    advice = found("A1", severity=Severity.WARNING)
    other = found("A1", source=TWO, severity=Severity.WARNING)
    mistake = other._replace(finding=other.finding._replace(kind=FindingKind.MISTAKE))
    (shown,) = merge_across_files(fold([advice, mistake]))
    assert (shown.reported, shown.repeats) == (mistake, (advice,))
    assert len(merge_across_files(fold([advice, mistake]), lambda first: first is advice)) == 2


def test_thousands_of_findings_are_quick() -> None:
    many = [
        found(code, about=(option(str(n)),)) for n in range(5000) for code in ("FEN900", "HALF2")
    ]
    assert len(fold(many)) == 5000
