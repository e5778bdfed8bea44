"""For the commands that change several nodes: the latest look at the cluster, and what follows from it."""

from __future__ import annotations

import sys
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from hadoctor.cli import output
from hadoctor.cli.console import Console
from hadoctor.cli.observe import Looker
from hadoctor.cli.progress import working
from hadoctor.cli.run_check import rule_set
from hadoctor.cli.run_repairs import is_wanted
from hadoctor.cli.target import parse
from hadoctor.facts.subject import SCOPES
from hadoctor.finding import Reported, Severity
from hadoctor.remote.survey import Visit
from hadoctor.repair.distribute.copies import Host
from hadoctor.repair.distribute.other_repairs import plan_on
from hadoctor.repair.distribute.plan import Proposal, proposals
from hadoctor.repair.plan import Plan


class ClusterConsole(Console):
    def __init__(self, looker: Looker) -> None:
        super().__init__(looker.options)
        self.looker = looker
        self.selected = {code for scope in SCOPES for code, _ in looker.rules.names(scope)}
        self.looked = looker.look()

    @property
    def visits(self) -> dict[str, Visit]:
        return {one.name: one for one in self.looked.snapshots.visits}

    @property
    def preparations(self) -> tuple[Reported, ...]:
        """The changes for an upgrade that this command may make."""
        return ()

    def hosts(self) -> list[Host]:
        return [
            Host(one.name, one.facts, one.targets.corosync, self.visits[one.name].python)
            for one in self.looked.snapshots.members
        ]

    def proposals(self, *, everywhere: bool = False) -> list[Proposal]:
        found = proposals(self.hosts(), everywhere=everywhere)
        return [one for one in found if one.code in self.selected]

    def causes(self) -> dict[str, set[str]]:
        """Their codes, by node; with those of info findings if these are shown."""
        report = self.looked.report
        infos = (one for one in report.findings if one.severity is Severity.INFO)
        shown = [cause for cause, *_ in report.causes]
        shown += infos if self.looker.options.verbose else ()
        found: dict[str, set[str]] = {}
        for cause in filter(partial(is_wanted, self.selected), shown):
            for name in cause.on or self.visits:
                found.setdefault(name, set()).add(cause.code)
        return found

    def node_plans(self, doubtful: Collection[str]) -> dict[str, Plan]:
        """Not for nodes with a file in doubt: on their own, they might give the opposite advice."""
        causes, settings = self.causes(), self.looker.settings
        # A finding can prevent a repair even if its rule was not selected.
        _, rules = rule_set(self.looker.options._replace(select=()))
        # Loading is not safe in several threads at once.
        rules.load(peers=False)
        early = {one.code for one in self.preparations}
        for name in self.visits if early else ():
            causes.setdefault(name, set()).update(early)
        future = parse(self.looker.options.target) if early else None
        plan = partial(plan_on, selected=bool(self.looker.options.select), future=future)
        with working("planning repairs"), ThreadPoolExecutor() as pool:
            futures = {
                one.name: pool.submit(
                    plan, self.visits[one.name], one.targets, causes[one.name], rules, settings
                )
                for one in self.looked.snapshots.members
                if one.name in causes and one.name not in doubtful
            }
        plans = {name: found for name, one in futures.items() if (found := one.result())}
        for name in sorted(futures.keys() - plans.keys()):
            self.say(
                f"{name} no longer answers; for its repairs, run 'hadoctor diagnose --fix' there"
            )
        return plans

    def show_board(self) -> None:
        if self.human:
            output.write(self.looked, self.looker.options, sys.stdout)
            self.say("")
