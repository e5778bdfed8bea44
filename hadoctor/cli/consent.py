"""What the user allows: by options, or by answers on the terminal."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.progress import paused
from hadoctor.cli.prompts import yes_or_no
from hadoctor.command import sh
from hadoctor.engine.registry import rule_of, split_codes
from hadoctor.facts import Facts
from hadoctor.model.corosync import CorosyncFile
from hadoctor.repair.jobs import Job
from hadoctor.repair.step import Disruption
from hadoctor.report.text import printable


class Consent(NamedTuple):
    dry_run: bool
    yes: bool
    allowed: Disruption
    select: tuple[str, ...] = ()

    def why_not(self, *, root: bool) -> str:
        """Returns why nothing may be changed."""
        if self.dry_run:
            return "this is a dry run"
        if not root:
            return "repairs need root"
        if not self.yes and not (sys.stdin.isatty() and sys.stdout.isatty()):
            return "there is no terminal to ask (--yes applies repairs that disrupt nothing)"
        return ""

    def refusal(self, job: Job, name: str) -> str:
        """Returns why a job is not applied: it needs more than was allowed, or the answer was no."""
        cost = job.disruption
        if cost is Disruption.FENCE_RISK:
            return "not applied: a node could be fenced"
        missing = []
        if cost > self.allowed and (self.yes or cost is Disruption.FAILOVER):
            missing.append(f"--allow {cost.word}")
        if job.intent and self.yes and not self._selects(job):
            codes = job.selection
            missing.append(f"--select {codes}" if codes else "a confirmation without --yes")
        intent = f"; this may be intentional: {job.intent}" * bool(job.intent)
        if missing:
            return f"not applied: needs {' and '.join(missing)}{intent}"
        question = f"{name} ({job.intent})?" if job.intent else f"{name}?"
        return "" if self.yes or yes_or_no(printable(question)) else "skipped"

    def _selects(self, job: Job) -> bool:
        """A prefix such as PCM does not select this very repair."""
        rules = filter(None, (rule_of(symptom.code) for symptom in job.cures))
        return any({rule.code, rule.group} & {*split_codes(self.select)} for rule in rules)


class StopConsent:
    """The confirmation for a stop of all nodes at once: the name of the cluster.

    `nodes`: their facts by name. `given`: the value of --stop-cluster; a wrong one ends the program."""

    def __init__(self, nodes: Mapping[str, Facts], given: str | None) -> None:
        confs = (facts.get(CorosyncFile) for facts in nodes.values())
        named = (
            conf.text("totem.cluster_name") for conf in confs if isinstance(conf, CorosyncFile)
        )
        # A cluster without a name goes by those of its nodes.
        self._names = list(dict.fromkeys(filter(None, named))) or list(nodes)
        self._given = given is not None
        if given is not None and given not in self._names:
            known = " or ".join(map(repr, self._names))
            fail(f"--stop-cluster names {given!r}, but this cluster is {known}", Exit.USAGE)

    @paused()
    def refusal(self, *, yes: bool) -> str:
        """Why the cluster must not be stopped; empty if it may be. With `yes`, nobody is asked."""
        name = self._names[0]
        if self._given:
            return ""
        if yes:
            return sh("it stops all nodes, which needs --stop-cluster {}", name)
        question = f"This stops the cluster on all nodes. To confirm, type its name ({name}): "
        print(printable(question), end="", flush=True)
        return "" if sys.stdin.readline().strip() in self._names else "its name was not typed"
