"""Writes the result of `hadoctor plan` for the terminal, as JSON and as Markdown.

The modules `corosync`, `drift`, `pacemaker` and `stop` each format one part of a forecast. They are imported
by name, and all provide `lines`, `document` and `markdown`. So does `apply`, for the commands at the end."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterator
from importlib import import_module
from types import ModuleType
from typing import TextIO

from hadoctor.finding import Reported, Severity
from hadoctor.phrase import either
from hadoctor.report import terminal
from hadoctor.report.forecast import apply
from hadoctor.report.forecast.markdown import code_span
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.scheduler.plan import Failure, Forecast, ForecastPart
from hadoctor.source import Span
from hadoctor.util.formats import PLAN


def write_text(forecast: Forecast, stream: TextIO, *, color: bool, verbose: bool) -> None:
    terminal.write_terminal(_lines(forecast, verbose), stream, color=color)


def _lines(forecast: Forecast, verbose: bool) -> Iterator[list[Piece]]:
    parts = _shown_parts(forecast, verbose)
    for number, (program, part) in enumerate(parts.items()):
        if number:
            yield []
        yield from _formatter_module(program).lines(part, verbose, **_options(program, parts))
    for title, findings in _findings(forecast, infos=verbose):
        yield from ([], [("plain", f"{title}:")])
        for reported in findings:
            yield [
                ("path", f"  {printable(format_location(reported.finding.at))}  "),
                (reported.severity.word, f"{reported.severity.word} "),
                ("code", reported.code),
                ("plain", " "),
                HANG,
                ("plain", printable(reported.finding.message)),
            ]
    for sentence in _failure_sentences(forecast, printable):
        yield from ([], [HANG, ("error", sentence)])
    yield from apply.lines(forecast.apply)


def _shown_parts(forecast: Forecast, verbose: bool) -> dict[str, ForecastPart]:
    """Returns the parts in the order of a report. An unchanged corosync.conf must not push down the summary
    of another part, so it is only listed with -v, at the end."""
    parts = dict(forecast.parts)
    plan = parts.get("corosync")
    if plan and len(parts) > 1 and not _formatter_module("corosync").has_news(plan):
        del parts["corosync"]
        if verbose:
            parts["corosync"] = plan
    return parts


def _options(program: str, parts: Collection[str]) -> dict[str, bool]:
    return {"after_drift": True} if program == "pacemaker" and "drift" in parts else {}


def _failure_sentences(forecast: Forecast, quote: Callable[[str], str]) -> Iterator[str]:
    """Yields the reasons for the exit code 1 that the headline of a part does not give."""
    if Failure.BROKEN_FAILOVER in forecast.failures:
        nodes = either([quote(node) for node in forecast.broken_failovers])
        yield f"This change will break failover: resources would stay down if {nodes} failed."
    if Failure.NEW_ERROR in forecast.failures:
        yield "This change will introduce an error."


def _findings(forecast: Forecast, *, infos: bool) -> Iterator[tuple[str, list[Reported]]]:
    for title, findings in (
        ("new findings", forecast.new_findings),
        ("findings that the change will resolve", forecast.removed),
    ):
        if shown := [
            reported for reported in findings if infos or reported.severity > Severity.INFO
        ]:
            yield title, shown


def _finding_object(reported: Reported) -> dict[str, object]:
    named = {
        "code": reported.code,
        "severity": reported.severity.word,
        "message": reported.finding.message,
    }
    return {**named, **location_object(reported.finding.at)}


def write_json(forecast: Forecast, stream: TextIO) -> None:
    """Writes the JSON that plan-v1.schema.json describes. Within one version of the format, fields are only
    added."""
    document = {
        "format": PLAN.mark,
        "change": forecast.change,
        "against": forecast.compared_with,
        "outcome": forecast.outcome.word,
        **({} if "stop" in forecast.parts else _change_fields(forecast)),
        **{
            program: _formatter_module(program).document(part)
            for program, part in forecast.parts.items()
        },
        "findings": {
            "added": list(map(_finding_object, forecast.new_findings)),
            "removed": list(map(_finding_object, forecast.removed)),
        },
    }
    json.dump(document, stream, indent=2)
    stream.write("\n")


def _change_fields(forecast: Forecast) -> dict[str, object]:
    return {
        "failures": [failure.value for failure in forecast.failures],
        "broken_failovers": list(forecast.broken_failovers),
        "apply": apply.document(forecast.apply),
    }


def write_markdown(forecast: Forecast, stream: TextIO) -> None:
    lines = [
        f"### Plan for {code_span(forecast.change)} against {code_span(forecast.compared_with)}"
    ]
    parts = _shown_parts(forecast, verbose=True)
    for program, part in parts.items():
        lines += "", *_formatter_module(program).markdown(part, **_options(program, parts))
    for title, findings in _findings(forecast, infos=False):
        lines += "", f"{title.capitalize()}:", ""
        for reported in findings:
            at, text = (
                code_span(format_location(reported.finding.at)),
                code_span(reported.finding.message),
            )
            lines.append(f"* {at} {reported.severity.word} {code_span(reported.code)} {text}")
    for sentence in _failure_sentences(forecast, code_span):
        lines += "", f"**{sentence}**"
    lines += apply.markdown(forecast.apply)
    stream.write("\n".join(lines).replace("\n\n\n", "\n\n") + "\n")


def _formatter_module(program: str) -> ModuleType:
    return import_module(f"hadoctor.report.forecast.{program}")


def format_location(at: Span) -> str:
    return f"{at.source.name}:{at.line}"


def location_object(at: Span | None) -> dict[str, str | int | None]:
    return {"path": at.source.name if at else None, "line": at.line if at else None}
