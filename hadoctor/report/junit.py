"""`--format junit` writes JUnit XML: each file is a test suite, and each finding a failed test."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple, TextIO
from xml.sax.saxutils import escape, quoteattr

from hadoctor.engine import Report
from hadoctor.report.gaps import NOT_CHECKED, gaps, unchecked_sentences
from hadoctor.report.text import printable
from hadoctor.report.uncounted import uncounted_message

if TYPE_CHECKING:
    from hadoctor.finding import Reported


class _TestCase(NamedTuple):
    path: str
    name: str
    result: str = ""
    """The name of the element: failure, error or skipped. Empty if the test has passed."""
    message: str = ""
    finding: Reported | None = None


def render_junit(report: Report, stream: TextIO) -> None:
    # Each input gets a suite, even without findings. Further suites are added for findings elsewhere: in
    # the files next to an input, and in the output of commands.
    suites: dict[str, list[_TestCase]] = {item.path: [] for item in report.inputs}
    for case in _cases(report):
        suites.setdefault(case.path, []).append(case)
    stream.write('<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="hadoctor">\n')
    for path, recorded in suites.items():
        cases = recorded or [_TestCase(path, "no findings")]
        results = [case.result for case in cases]
        stream.write(
            f'  <testsuite name={_attribute(path)} tests="{len(cases)}"'
            f' failures="{results.count("failure")}" errors="{results.count("error")}"'
            f' skipped="{results.count("skipped")}">\n'
        )
        stream.writelines(f"    {_element(case)}\n" for case in cases)
        stream.write("  </testsuite>\n")
    stream.write("</testsuites>\n")


def _cases(report: Report) -> Iterator[_TestCase]:
    for gap in gaps(report):
        name = "readable" if gap.check == NOT_CHECKED else gap.check
        yield _TestCase(gap.path, name, "error", gap.text)
    # GitLab shows only one of the tests with the same name, so repeated names get a number.
    seen: Counter[tuple[str, str]] = Counter()
    for number, reported in enumerate((*report.findings, *report.uncounted_findings)):
        path, (line, column) = reported.finding.at.source.name, reported.finding.at.first
        name = f"{reported.code} {reported.name}, line {line}, column {column}"
        seen[path, name] += 1
        name += f" ({seen[path, name]})" if seen[path, name] > 1 else ""
        # The findings that affect the exit code come first, and fail. The others appear as skipped tests.
        if number < len(report.findings):
            yield _TestCase(path, name, "failure", reported.finding.message, reported)
        else:
            yield _TestCase(path, name, "skipped", uncounted_message(reported))
    for part in report.unseen:
        yield _TestCase(
            part.node, part.part.value, "skipped", "; ".join(unchecked_sentences([part]))
        )


def _element(case: _TestCase) -> str:
    """Returns the `testcase` element. GitLab shows `classname` and the text of the result, while other
    systems show its `message`."""
    head = f"<testcase name={_attribute(case.name)} classname={_attribute(case.path)}"
    if not case.result:
        return f"{head}/>"
    details, text = f"message={_attribute(case.message)}", case.message
    if case.finding:
        finding = case.finding.finding
        head += f' line="{finding.at.line}"'
        details = f'type="{case.finding.severity.word}" {details}'
        text += f": {finding.why}" if finding.why else ""
    return f"{head}><{case.result} {details}>{escape(printable(text))}</{case.result}></testcase>"


def _attribute(value: object) -> str:
    return quoteattr(printable(str(value)))
