"""Metrics in Prometheus's text format, for the textfile collector of node_exporter."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Mapping
from typing import TextIO

from hadoctor.engine.outcome import Report
from hadoctor.finding import Severity
from hadoctor.report.gaps import gaps


def render(report: Report, stream: TextIO) -> None:
    def gauge(name: str, meaning: str, samples: Mapping[str, int]) -> None:
        stream.write(f"# HELP hadoctor_{name} {meaning}\n# TYPE hadoctor_{name} gauge\n")
        stream.writelines(f"hadoctor_{name}{labels} {n}\n" for labels, n in sorted(samples.items()))

    # No label comes from the input, so there is nothing to escape and the number of series is limited.
    by_severity = {f'{{severity="{one.word}"}}': report.count(one) for one in Severity}
    by_rule = Counter(
        f'{{code="{one.code}",rule="{one.name}",severity="{one.severity.word}"}}'
        for one in report.findings
    )
    complete = not (any(gaps(report)) or report.unseen)
    gauge("findings", "Findings by severity.", by_severity)
    gauge("rule_findings", "Findings by rule.", by_rule)
    if report.uncounted:
        number = len(report.uncounted.findings)
        gauge("uncounted_findings", "Findings in files that do not count.", {"": number})
    gauge("skipped_checks", "Checks that were skipped.", {"": len(report.skipped)})
    gauge("complete", "0 if an input, a rule or an essential probe failed.", {"": int(complete)})
    gauge("last_run_timestamp_seconds", "When this report was written.", {"": int(time.time())})
