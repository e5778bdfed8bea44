"""Completion in bash, which splits words at `=` and `:` before it asks."""

from __future__ import annotations

import os
import re
import subprocess
import sys

import pytest


def completed(line: str) -> list[str]:
    """What bash offers at the end of the line."""
    words = re.findall(r"[=:]+|[^\s=:]+", line)
    if line.endswith(" "):
        words.append("")
    done = subprocess.run(
        [sys.executable, "-m", "hadoctor"],
        env=os.environ
        | {
            "_HADOCTOR_COMPLETE": "complete_bash",
            "COMP_WORDS": "\n".join(words),
            "COMP_CWORD": str(len(words) - 1),
        },
        capture_output=True,
        text=True,
        check=True,
    )
    return done.stdout.split()


@pytest.mark.real
@pytest.mark.parametrize(
    ("line", "offered"),
    [
        ("hadoctor sh", ["show"]),
        ("hadoctor check --forma", ["--format"]),
        ("hadoctor check --format j", ["json", "junit", "json-lines"]),
        ("hadoctor check --format=j", ["json", "junit", "json-lines"]),
        (
            "hadoctor check --target coro",
            [f"corosync={r}" for r in ("2.4", "3.0", "3.1", "3.2", "next")],
        ),
        ("hadoctor check --target corosync=3", ["3.0", "3.1"]),
        ("hadoctor check --target=corosync=3", ["3.0", "3.1"]),
        ("hadoctor check --ignore TOT001,COR00", [f"TOT001,COR00{n}" for n in range(1, 10)]),
        ("hadoctor diagnose --allow re", ["reload", "restart"]),
        ("hadoctor generate --transport ", ["knet", "udpu", "udp"]),
        ("hadoctor explain ocf:heartbeat:IPad", ["IPaddr", "IPaddr2"]),
        ("hadoctor show ", ["facts", "files", "config", "schema"]),
    ],
)
def test_it_offers(line: str, offered: list[str]) -> None:
    assert completed(line) == offered
