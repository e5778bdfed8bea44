"""`hadoctor diagnose --all --fix`: the plan, the questions, and the results."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import NoReturn

from hadoctor.cli.cluster_console import ClusterConsole
from hadoctor.cli.console import print_json
from hadoctor.cli.exit import Exit
from hadoctor.cli.observe import Looker
from hadoctor.cli.output import write_outputs
from hadoctor.cli.parsed import Options
from hadoctor.cli.progress import working
from hadoctor.cli.run_check import exit_code, outputs
from hadoctor.cli.run_repairs import Wanted, check_format
from hadoctor.command import sh
from hadoctor.repair.distribute.afterwards import Remaining, remaining
from hadoctor.repair.distribute.plan import Manual, Proposal, unverified
from hadoctor.repair.distribute.send import send_alone
from hadoctor.repair.distribute.transfer import Transfer
from hadoctor.repair.plan import Plan
from hadoctor.repair.result import Result, Status
from hadoctor.report import distribution
from hadoctor.report.json import document
from hadoctor.report.plan import machine


def run_distribution(options: Options, on: Sequence[str], wanted: Wanted) -> NoReturn:
    also = outputs(options)
    check_format(options)
    run = _Run(Looker(options, on), wanted)
    run.show_board()
    planned = run.proposals()
    for proposal in planned:
        run.show(distribution.document(proposal))
    transfers = [one for proposal in planned for one in proposal.transfers]
    manual = [one.transfer for proposal in planned for one in proposal.manual]
    # The program on the nodes runs as root, even if this one does not.
    why_not = wanted.why_not(root=True)
    if not why_not:
        run.install(transfers)
    steps = run.show_remaining([*transfers, *manual])
    others = run.other_repairs(planned)
    if not planned:
        run.say("there is no file to distribute")
    elif transfers and why_not:
        run.say(f"nothing was changed: {why_not}")
    if not run.human:
        _json(run, planned, steps, others)
    if also:
        write_outputs(run.looked, options, also)
    sys.exit(Exit.UNDONE if run.failed else exit_code(run.looked.report, options))


class _Run(ClusterConsole):
    """What was installed so far."""

    def __init__(self, looker: Looker, wanted: Wanted) -> None:
        super().__init__(looker)
        self.wanted = wanted
        self.results: dict[Transfer, Result] = {}

    @property
    def failed(self) -> bool:
        return any(one.status is not Status.KEPT for one in self.results.values())

    def install(self, transfers: Sequence[Transfer]) -> None:
        for transfer in transfers:
            title = transfer.order.title
            if refusal := self._refusal(transfer):
                self.say(f"- {title}: {refusal}")
                continue
            self.say(f"- {title} …")
            self.results[transfer] = self._send(transfer)
            self._told(transfer, self.results[transfer])
        if transfers:
            self.say("")
        if self.failed:
            # The last look may show a file that was rolled back afterwards.
            self.looked = self.looker.look()
        if self.results:
            self.show_board()

    def _refusal(self, transfer: Transfer) -> str:
        if self.failed:
            return "not tried after the failure above"
        if refusal := self.wanted.refusal(transfer.order.title, transfer.disruption):
            return refusal
        if not self.wanted.yes:
            # The answer may have taken any time.
            self.looked = self.looker.look()
        if not any(transfer in one.transfers for one in self.proposals()):
            return "skipped because the cluster has changed since the plan"
        return ""

    @working("  installing and verifying")
    def _send(self, transfer: Transfer) -> Result:
        def verify() -> str:
            self.looked = self.looker.look()
            return unverified(transfer, self.hosts())

        return send_alone(self.visits[transfer.node].route, transfer, verify)

    def _told(self, transfer: Transfer, result: Result) -> None:
        if result.status is Status.KEPT:
            undo = sh("hadoctor undo {}", result.entry)
            copy = ("cp", result.backup) if result.backup else ("rm",)
            self.say(f"  installed and verified; undo on {transfer.node}: {undo}")
            self.say(sh("  or without hadoctor: {} {}", copy, transfer.order.path))
            return
        self.say(f"  {distribution.failure(result.status)}: {result.why}")
        if result.status is Status.NO_ROUTE:
            self.say("")
            self.show(distribution.by_hand(Manual(transfer, "hadoctor does not carry the key")))

    def show_remaining(self, transfers: Sequence[Transfer]) -> list[Remaining]:
        kept = {one for one, result in self.results.items() if result.status is Status.KEPT}
        steps = list(remaining(transfers, self.hosts()))
        if steps:
            done = kept.issuperset(transfers)
            title = "what is left to do" if done else "only after all files are installed"
            self.show(distribution.still_to_do(title, steps))
        return steps

    def other_repairs(self, planned: Sequence[Proposal]) -> dict[str, Plan]:
        doubtful = {name for one in planned for name in one.doubtful}
        plans = self.node_plans(doubtful)
        self.show(distribution.elsewhere(plans))
        if any(one.repairs for one in plans.values()):
            self.say("--fix-cluster applies these repairs from here")
        if names := ", ".join(sorted(self.causes().keys() & doubtful)):
            self.say(f"for other repairs on {names}, run this again when the files are in use")
        return plans


def _json(
    run: _Run, planned: Sequence[Proposal], steps: Sequence[Remaining], others: dict[str, Plan]
) -> None:
    results = [
        {
            "title": transfer.order.title,
            "node": transfer.node,
            "id": result.entry or None,
            "state": result.status.value,
            "why": result.why or None,
        }
        for transfer, result in run.results.items()
    ]
    found = {
        "files": [distribution.machine(one) for one in planned],
        "results": results,
        "afterwards": [one._asdict() for one in steps],
        "other_repairs": {name: machine(one) for name, one in others.items()},
    }
    print_json({**document(run.looked.report), "distribution": found})
