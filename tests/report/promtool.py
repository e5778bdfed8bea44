"""Prometheus's own judgement of metrics and alert rules."""

from __future__ import annotations

import json
import shutil
import subprocess
import tempfile
from pathlib import Path

from tests import required

ALERTS = Path(__file__).parents[2] / "packaging/prometheus/alerts.yml"


def promtool(*arguments: object, stdin: str = "") -> None:
    required.require(None if shutil.which("promtool") else "promtool is not installed")
    command = ["promtool", *map(str, arguments)]
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def samples(metrics: str) -> dict[str, int]:
    """The value of each series, without the prefix of its name. The text must pass promtool."""
    promtool("check", "metrics", stdin=metrics)
    lines = (line.rpartition(" ") for line in metrics.splitlines() if not line.startswith("#"))
    return {series.removeprefix("hadoctor_"): int(value) for series, _, value in lines}


def assert_alerts(metrics: str, *names: str, severity: str = ".*") -> None:
    """Exactly these sample alerts fire if the metrics stay the same for half an hour."""
    series = [
        {"series": f"hadoctor_{name}", "values": f"{value}x30"}
        for name, value in samples(metrics).items()
    ]
    query = {
        "expr": f'group by (alertname) (ALERTS{{alertstate="firing",severity=~"{severity}"}})',
        "eval_time": "30m",
        "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in names],
    }
    case = {"interval": "1m", "input_series": series, "promql_expr_test": [query]}
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump({"rule_files": [str(ALERTS)], "tests": [case]}, file)
        file.flush()
        promtool("test", "rules", file.name)
