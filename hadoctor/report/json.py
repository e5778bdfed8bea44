"""Writes the report as JSON. report-v1.schema.json describes the format. Within one version of it,
fields are only added."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from enum import Enum
from typing import TYPE_CHECKING, Any, TextIO

from hadoctor.collect.inputs.quotations import repeats_omitted_text, repeats_withheld_text
from hadoctor.engine import Account, Cause, Report
from hadoctor.engine.registry import rule_of
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.model.redaction import reveals_secret
from hadoctor.source import Span, decode_for_display
from hadoctor.target import dotted

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.engine import Skipped
    from hadoctor.facts.logs.incidents import History, Incident
    from hadoctor.finding import Finding
    from hadoctor.hint import Hint
    from hadoctor.scheduler.verdict import Placement, Verdict


SCHEMA = 1


def render_json(report: Report, stream: TextIO, diagnosis: Diagnosis | None = None) -> None:
    # ASCII only, as file names may hold bytes that are not valid in any encoding.
    json.dump(document(report, diagnosis), stream, indent=2)
    stream.write("\n")


def document(
    report: Report, diagnosis: Diagnosis | None = None, summary: dict[str, Any] | None = None
) -> dict[str, Any]:
    """`summary` is the short report of a repair, which has no `diagnosis`."""
    if diagnosis:
        from hadoctor.report.json_summary import summary_object

        summary = summary_object(diagnosis)
    fixes = [
        reported.finding.fix.applicability for reported in report.findings if reported.finding.fix
    ]
    return {
        "schema": SCHEMA,
        **({"short_report": summary} if summary else {}),
        "tool": {
            "name": "hadoctor",
            "version": report.version,
            "target": {
                program: target.name for program, target in report.targets._asdict().items()
            },
            "releases": [
                {
                    "program": program,
                    "release": target.words,
                    # The schema allows only a fixed list of origins, and "file" is not among them.
                    "origin": "default" if target.origin == "file" else target.origin,
                    "treated_as": None if target.known else dotted(target.release),
                }
                for program, target in report.releases
            ],
        },
        "inputs": [
            {"path": i.path, "kind": i.kind, "error": i.error or None} for i in report.inputs
        ],
        **_unread_field(report),
        **_dropped_field(report),
        **_unseen_field(report),
        **_health_field(report),
        **_invariants_field(report),
        **_source_fields(diagnosis),
        **_incidents_field(diagnosis),
        **_account_field(report.account),
        **_planned_field(report),
        **_wait_field(report),
        **_clusters_field(report),
        "findings": list(finding_objects(report.findings, report.causes)),
        **_uncounted_field(report),
        **_compared_field(report),
        "skipped": [_skipped_object(skip) for skip in report.skipped],
        "broken": [
            {"code": broken.code, "name": broken.name, "path": broken.input, "error": broken.error}
            for broken in report.broken
        ],
        "suppressed": report.suppressed,
        "unused_suppressions": [
            {**_location_fields(comment.at), "why": comment.why} for comment in report.unused
        ],
        **_baseline_field(report),
        "summary": {
            "errors": report.count(Severity.ERROR),
            "warnings": report.count(Severity.WARNING),
            "infos": report.count(Severity.INFO),
            "fixable": fixes.count(Applicability.SAFE),
            "unsafe_fixable": fixes.count(Applicability.UNSAFE),
            "passed": report.passed,
            "not_checked": len(report.skipped),
        },
        **_verdict_field(report),
        **_upgrade_field(report),
    }


def _upgrade_field(report: Report) -> dict[str, Any]:
    if (upgrade := report.upgrade) is None:
        return {}
    answer = {
        "target": upgrade.distribution,
        "ready": upgrade.ready,
        "needs_stop": upgrade.needs_stop,
        "other_errors": upgrade.other_errors,
        "changes": [
            {"when": "before" if before else "during", "finding": finding_object(reported)}
            for reported, before in upgrade.changes
        ],
        "not_checked": [*upgrade.missing, *upgrade.unchecked],
    }
    return {"upgrade": answer}


def _source_fields(diagnosis: Diagnosis | None) -> dict[str, Any]:
    """Returns the fields that say what a diagnosis was made from: pasted text, or support bundles."""
    if diagnosis is None or diagnosis.snapshots.live:
        return {}
    if pasted := diagnosis.snapshots.pasted:
        from hadoctor.diagnosis.next_command import wanted_outputs

        return {
            "recognised": [
                {"what": what, "node": node or None} for what, node in pasted.recognised
            ],
            "wanted": [{"command": line, "node": None} for line in wanted_outputs(diagnosis)],
            "quoted": [{"text": line.text, "node": line.node or None} for line in pasted.lines],
        }
    from hadoctor.report.bundles import iso_timestamp
    from hadoctor.report.history.as_json import timeline

    return {
        "bundles": [
            {
                "path": origin.path,
                "tool": origin.tool,
                "node": origin.node,
                "collected": iso_timestamp(origin.collected_at, origin.zone),
                "used": origin.used,
            }
            for origin in diagnosis.snapshots.bundle_origins
        ],
        "not_collected": list(diagnosis.snapshots.absent),
        "timeline": timeline(diagnosis.history) if diagnosis.history else [],
    }


def _incidents_field(diagnosis: Diagnosis | None) -> dict[str, Any]:
    if diagnosis is None or diagnosis.snapshots.live:
        return {}
    from hadoctor.report.history.as_json import incident_objects

    return {"incidents": incident_objects(diagnosis.history) if diagnosis.history else []}


def _account_field(account: Account) -> dict[str, Any]:
    """Returns the `account` field, which tells what has happened in the cluster and what it is doing now. It
    is left out if there is neither an incident nor a transition."""
    if not any(account):
        return {}
    fields = {
        "headline": account.headline or None,
        "lost": list(account.lost),
        "moves": [{**move._asdict(), "origin": move.origin or None} for move in account.moves],
        "incident": account.incident and _incident_object(account.incident, account.history),
        "recent": account.recent or None,
    }
    return {"account": fields}


def _planned_field(report: Report) -> dict[str, Any]:
    """Returns the `planned` field, if a node is out of service on purpose."""
    planned = [
        {
            "node": item.node,
            "state": item.state,
            "age_seconds": None if item.age is None else max(0, round(item.age)),
            "exact": item.exact,
        }
        for item in report.planned
    ]
    return {"planned": planned} if planned else {}


def _wait_field(report: Report) -> dict[str, Any]:
    if (wait := report.wait) is None:
        return {}
    missing = [
        {
            "condition": unmet.condition,
            "status": "broken" if unmet.was_checked else "not-seen",
            "node": unmet.node or None,
            "resource": unmet.resource or None,
            "text": unmet.text,
        }
        for unmet in wait.missing
    ]
    fields = {"ready": not missing, "seconds": round(wait.seconds, 1), "missing": missing}
    return {"wait": {**fields, "not_checked": list(wait.unchecked)}}


def _incident_object(incident: Incident, history: History | None = None) -> dict[str, Any]:
    """Returns an incident as `hadoctor history` writes it. Without a history, its times are in UTC."""
    from hadoctor.facts.logs.incidents import History
    from hadoctor.report.history.as_json import incident_object

    return incident_object(incident, history or History((), (), 0, 0))


def _compared_field(report: Report) -> dict[str, Any]:
    if not report.comparisons:
        return {}
    from hadoctor.report.comparison import comparison_objects

    return {"compared": comparison_objects(report.comparisons)}


def _baseline_field(report: Report) -> dict[str, Any]:
    if report.baseline is None:
        return {}
    gone = [
        {"path": path, "code": code, "message": text} for path, code, text in report.baseline.gone
    ]
    return {"baseline": {**report.baseline._asdict(), "gone": gone}}


def _uncounted_field(report: Report) -> dict[str, Any]:
    """Returns the `uncounted` field: the findings in files such as documents and scripts that a search of a
    folder found. They do not affect the exit code, so they are kept out of `findings` and `summary`, on
    which programs base their decisions."""
    if report.uncounted is None:
        return {}
    inputs = [{"path": item.path, "kind": item.kind} for item in report.uncounted.inputs]
    findings = [finding_object(reported) for reported in report.uncounted.findings]
    return {"uncounted": {"inputs": inputs, "findings": findings}}


def _unread_field(report: Report) -> dict[str, Any]:
    """Returns the `unread` field, if a folder has files that were not read."""
    return {"unread": [file._asdict() for file in report.unread]} if report.unread else {}


def _dropped_field(report: Report) -> dict[str, Any]:
    """Returns the `dropped` field, if a part of an input was left out."""
    dropped = [{**entry._asdict(), "lines": list(entry.lines)} for entry in report.dropped]
    return {"dropped": dropped} if dropped else {}


def _unseen_field(report: Report) -> dict[str, Any]:
    """Returns the `unseen` field, if a node cannot be called healthy because part of its state is unknown."""
    if not report.unseen:
        return {}
    unseen = [
        {"path": entry.node, "part": entry.part.value, "why": entry.why.why}
        for entry in report.unseen
    ]
    return {"unseen": unseen}


def _health_field(report: Report) -> dict[str, Any]:
    """Returns the `health` field, if nodes were diagnosed."""
    if report.coverage is None:
        return {}
    from hadoctor.diagnosis.health import judge_health
    from hadoctor.report.gaps import gap_sentences
    from hadoctor.report.health import reasons_against_health

    verdict = judge_health(report)
    health = {
        "status": verdict.status.value,
        "reasons": list(reasons_against_health(verdict)),
        "not_checked": [*(gap_sentences(report) or verdict.unobserved), *verdict.limits],
        "not_examined": [
            {"node": node.name, "services": list(node.services)} for node in verdict.unexamined
        ],
    }
    return {"health": health}


def _invariants_field(report: Report) -> dict[str, Any]:
    """Returns the `invariants` field, if nodes were examined."""
    if (health := report.health) is None:
        return {}
    from hadoctor.facts.invariants import Invariant

    def word(member: Enum) -> str:
        return member.name.lower().replace("_", "-")

    invariants = [
        {
            "name": word(invariant),
            "claim": invariant.value,
            "status": word(health.status(invariant)),
            "details": [
                {"path": item.node, "status": word(item.status), "text": item.text}
                for item in health.observations
                if item.invariant is invariant and item.text
            ],
        }
        for invariant in Invariant
    ]
    return {"invariants": invariants}


def _clusters_field(report: Report) -> dict[str, Any]:
    """Returns the `clusters` field, if there are several files to compare."""
    if not report.clusters:
        return {}
    return {
        "clusters": [
            {"name": cluster.name, "files": list(cluster.files)} for cluster in report.clusters
        ]
    }


def _verdict_field(report: Report) -> dict[str, Any]:
    """Returns the `verdict` field, if a verdict was requested."""
    if report.verdicts is None:
        return {}
    return {"verdict": {"clusters": [_cluster_verdict(verdict) for verdict in report.verdicts]}}


def _placement(placement: tuple[Placement, ...]) -> list[dict[str, Any]]:
    return [
        {
            "resource": placed.resource,
            "nodes": list(placed.nodes),
            "promoted": list(placed.promoted),
        }
        for placed in placement
    ]


def _cluster_verdict(verdict: Verdict) -> dict[str, Any]:
    return {
        "path": verdict.path,
        "program": verdict.program or None,
        "unchecked": verdict.unchecked or None,
        "nodes": list(verdict.nodes),
        "placement": _placement(verdict.placement),
        "never": [down._asdict() for down in verdict.always_down],
        "losses": [
            {
                "node": loss.node,
                "survived": None if loss.unchecked else loss.survived,
                "unchecked": loss.unchecked or None,
                "fenced": loss.fenced,
                "quorum": loss.quorum,
                "running": loss.running,
                "placement": _placement(loss.placement),
                "moves": [
                    {
                        "resource": move.resource,
                        "from": list(move.origin),
                        "to": list(move.to),
                        "promoted": move.promoted,
                    }
                    for move in loss.moves
                ],
                "down": [down._asdict() for down in loss.down],
                "notes": list(loss.notes),
                "unverified": list(loss.unverified),
            }
            for loss in verdict.losses
        ],
        "assumed": list(verdict.assumed),
    }


def finding_objects(
    findings: Iterable[Reported], causes: Iterable[Cause] = ()
) -> Iterator[dict[str, Any]]:
    by_finding = {id(cause.finding): cause for cause in causes}
    for reported in findings:
        fields, cause = finding_object(reported), by_finding.get(id(reported))
        if cause and cause.leads:
            fields["leads"] = [hint_object(hint) for hint in cause.leads]
        if cause and cause.incident:
            fields["incident"] = _incident_object(cause.incident)
        yield fields


def hint_object(hint: Hint) -> dict[str, Any]:
    from hadoctor.report.hints import redact_hint

    kind, text, node, details, time, _ = redact_hint(hint)
    return {
        "kind": kind.value,
        "text": text,
        "node": node or None,
        "details": list(details),
        "time": time,
    }


def finding_object(reported: Reported) -> dict[str, Any]:
    finding = reported.finding
    fix, rule = finding.fix, rule_of(reported.code)
    leaks = (reveals_secret, repeats_omitted_text, repeats_withheld_text)
    edits = fix.edits if fix and not any(would_leak(fix) for would_leak in leaks) else ()
    return {
        "code": reported.code,
        **({"group": reported.group} if reported.group else {}),
        "name": reported.name,
        **({"since": rule.since} if rule and rule.since else {}),
        "severity": reported.severity.word,
        "kind": reported.kind.value,
        "message": finding.message,
        "why": finding.why or None,
        **_about_field(finding),
        "blocks": finding.blocks.value if finding.blocks else None,
        **({"upgrade": True} if reported.upgrade else {}),
        "follows_from": reported.follows_from or None,
        # The finding was concluded by ruling out the other explanations, and not observed.
        **({"by_exclusion": True} if finding.by_exclusion else {}),
        **({"on": list(reported.on), "affects": list(reported.affects)} if reported.on else {}),
        **_location_fields(finding.at),
        "notes": [{**_location_fields(note.at), "message": note.text} for note in finding.notes],
        "fix": fix
        and {
            "title": fix.title,
            "applicability": fix.applicability.value,
            "edits": [
                {
                    **_location_fields(edit.span),
                    "text": decode_for_display(edit.text.encode("latin-1")),
                }
                for edit in edits
            ],
        },
    }


def _about_field(finding: Finding) -> dict[str, Any]:
    """Returns the `about` field, if the finding names what it is about."""
    topics = [{"kind": topic.kind.value, "name": topic.name} for topic in finding.about]
    return {"about": topics} if topics else {}


def _skipped_object(skipped: Skipped) -> dict[str, Any]:
    place = _location_fields(skipped.at) if skipped.at else {"path": skipped.input, "line": None}
    return {
        "code": skipped.code,
        "name": skipped.name,
        "why": skipped.why,
        "path": place["path"],
        "line": place["line"],
        # A rule is cut off if it has too many findings to list them all.
        **({} if skipped.cut_off is None else {"cut_off": True}),
    }


def _location_fields(span: Span) -> dict[str, Any]:
    first, last = span.first, span.last
    return {
        "path": span.source.name,
        "line": first.line,
        "column": first.column,
        "end_line": last.line,
        "end_column": last.column,
    }
