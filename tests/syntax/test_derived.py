"""Places and edits in a derived text lead back to the user's file."""

from hypothesis import given
from hypothesis import strategies as st

from hadoctor.finding import Applicability, Edit, Finding, Fix
from hadoctor.source import Source
from hadoctor.syntax.derived import (
    DerivedSource,
    Piece,
    added_piece,
    copied_piece,
    original_span,
    relocate_finding,
)

FILE = Source("notes.md", b"run: $ set ip=$VIP mask=24 now\n")
TEXT = DerivedSource(
    FILE,
    [
        copied_piece(FILE, 7, 14),
        Piece("10.0.0.9", 14, 18),
        copied_piece(FILE, 18, 26),
        added_piece("\n", 26),
    ],
)


def at(word, source=TEXT):
    start = source.text.index(word)
    return source.span(start, start + len(word))


def fixed(span, text):
    return relocate_finding(Finding("wrong", span, fix=Fix("change it", (Edit(span, text),)))).fix


def test_places():
    assert TEXT.data == b"set ip=10.0.0.9 mask=24\n"
    assert original_span(at("mask")) == at("mask", FILE)
    assert original_span(at("0.0")) == at("$VIP", FILE)
    assert original_span(at("ip=10.0.0.9 mask")) == at("ip=$VIP mask", FILE)


def test_only_copied_words_are_edited():
    assert fixed(at("mask"), "netmask").edits == (Edit(at("mask", FILE), "netmask"),)
    end = at("24").end
    assert fixed(TEXT.span(end, end), " nic=eth0").edits == (Edit(FILE.span(26, 26), " nic=eth0"),)
    for span, text in ((at("10.0.0.9"), "10.0.0.8"), (at("24"), "24\nreboot"), (at("24"), "")):
        assert fixed(span, text).applicability is Applicability.GUIDED


RANGES = st.lists(st.integers(0, len(FILE.data)), min_size=2, max_size=2).map(sorted)


@given(st.lists(RANGES, max_size=5), RANGES, RANGES)
def test_an_edit_changes_the_same_bytes_in_the_file(ranges, outer, inner):
    first = DerivedSource(FILE, [copied_piece(FILE, *one) for one in ranges])
    second = DerivedSource(first, [copied_piece(first, *(min(n, len(first.data)) for n in outer))])
    span = second.span(*(min(n, len(second.data)) for n in inner))
    place = original_span(span)
    assert place.source is FILE
    assert 0 <= place.start <= place.end <= len(FILE.data)
    assert all(edit.span.text == span.text for edit in fixed(span, "x").edits)
