"""Checks the generated files with the rules before anybody gets them."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.finding import Reported
from hadoctor.target import Targets


class Judged(NamedTuple):
    findings: tuple[Reported, ...]
    broken: tuple[str, ...] = ()


def judged(files: Mapping[str, bytes], targets: Targets) -> Judged:
    """What `hadoctor check` reports for the folder. Only comments in the files can suppress
    findings; any hadoctor.toml is ignored."""
    from hadoctor.engine.registry import chosen
    from hadoctor.engine.run import run
    from hadoctor.inputs.files import subjects

    with tempfile.TemporaryDirectory(prefix="hadoctor-") as folder:
        for name, data in files.items():
            with open(os.path.join(folder, name), "wb") as stream:
                stream.write(data)
        report = run(subjects([folder], targets), chosen((), ()), targets)
    unread = tuple(f"{i.path}: {i.error}" for i in report.unreadable)
    broken = tuple(f"{b.code}: {b.error}" for b in report.broken)
    return Judged(report.findings, (*unread, *broken))
