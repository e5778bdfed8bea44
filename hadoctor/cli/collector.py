"""Takes snapshots of this node, of all nodes or from files, and diagnoses them."""

from __future__ import annotations

import sys
from collections.abc import Collection, Sequence
from functools import partial
from importlib import import_module
from typing import TYPE_CHECKING

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import Options
from hadoctor.cli.progress import counting_progress, showing_progress
from hadoctor.cli.settings import ConfigAndRules, load_config_and_rules
from hadoctor.cli.targets import parse_targets, targets_for_node
from hadoctor.collect.awaited import AwaitedCommands
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.recent_log import with_recent_log
from hadoctor.collect.sudo_user import sudo_user_if_root_lacks_keys
from hadoctor.command import instruction, sh
from hadoctor.diagnosis.current_transition import with_transition
from hadoctor.diagnosis.run import Diagnosis

if TYPE_CHECKING:
    from hadoctor.collect.probe.world import World
    from hadoctor.collect.remote.survey import NodeResult
    from hadoctor.collect.remote.world import RemoteWorld
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.diagnosis.input_files import DiagnoseInput
    from hadoctor.diagnosis.stop.skipped_requests import RequestEntries


class Collector:
    """Collects snapshots and diagnoses them, as often as needed and always with the same rules.

    `on` has the values of --on, and is empty for --all. Without `on` and `bundles`, it collects from this
    node. With `account`, the report also gets an account of what has happened and what the cluster is doing
    now: the incidents in the logs of live nodes, and Pacemaker's running transition. Repairs do not need
    that. With `for_planned_work`, it also asks the controller whether it is idle and PostgreSQL about its
    replicas, looks for requests in the nodes' own settings, and leaves it to the caller to say why no node
    answers. `also_intrusive` has the facts whose intrusive probes this node runs even without --probe.
    `loaded` has the settings, if the command has read them already."""

    def __init__(
        self,
        options: Options,
        on: Sequence[str] | None = None,
        bundles: Sequence[str] = (),
        *,
        account: bool = False,
        for_planned_work: bool = False,
        also_intrusive: Collection[type] = (),
        loaded: ConfigAndRules | None = None,
    ) -> None:
        self.options, self.on, self.bundles, self.account = options, on, bundles, account
        self._named = on
        """The user's own --on. A repair adds guesses to `on` if a node has lost its nodelist."""
        self.for_planned_work, self._also_intrusive = for_planned_work, also_intrusive
        config, self.rules = loaded or load_config_and_rules(options)
        self.settings = config.settings()
        self._request_entries: dict[str, RequestEntries] = {}
        """The requests in each node's own settings, during a poll for planned work."""
        self._awaited = AwaitedCommands()

    def poll(self, *, progress: bool = False, thorough: bool = False) -> Diagnosis:
        """Collects new snapshots, and returns their diagnosis. With `progress`, the terminal shows how many
        probes of this node have ended. With `thorough`, it also collects the inventory: a record of how each
        host is set up, which only --compare needs."""
        self._request_entries.clear()
        if self.bundles:
            diagnosis = self._diagnose_files()
        elif self.on is None:
            diagnosis = self._apply_rules(self._snapshot_this_node(progress, thorough))
        else:
            diagnosis = self._apply_rules(self._snapshot_all_nodes(self.on, thorough))
        if self._request_entries:
            diagnosis = self._with_skipped_requests(diagnosis)
        return self._completed(self._with_transition(diagnosis) if self.account else diagnosis)

    def _with_skipped_requests(self, diagnosis: Diagnosis) -> Diagnosis:
        from hadoctor.collect.probe.machine import Machine
        from hadoctor.diagnosis.stop.skipped_requests import read_request_entries, skipped_requests

        here = read_request_entries(Machine())
        reasons = skipped_requests(diagnosis.snapshots, [*self._request_entries.items()], here)
        return diagnosis._replace(skipped_requests=tuple(reasons))

    @property
    def _node_options(self) -> tuple[str, ...]:
        on = self._named
        return () if on is None else ("--on", ",".join(on)) if on and all(on) else ("--all",)

    def _completed(self, diagnosis: Diagnosis) -> Diagnosis:
        """Adds what --select, --target, --all and --on mean for the report."""
        report = diagnosis.report._replace(only_some_rules=bool(self.options.select))
        return self._with_upgrade(
            diagnosis._replace(
                report=report,
                node_options=self._node_options,
                sudo_user=_user_with_untried_login(),
            )
        )

    def _with_transition(self, diagnosis: Diagnosis) -> Diagnosis:
        """Adds Pacemaker's running transition to a diagnosis. If the account has a line about a recent
        incident (`recent`), the `hadoctor history` command that shows the incident is appended to that
        line."""
        account = with_transition(diagnosis.report.account, diagnosis.snapshots)
        command = sh("hadoctor history {}", self._node_options)
        # If files are diagnosed, the report shows their incidents in full, so the line is dropped.
        recent = instruction(account.recent, command) if account.recent and not self.bundles else ""
        return diagnosis._replace(
            report=diagnosis.report._replace(account=account._replace(recent=recent))
        )

    def _with_upgrade(self, diagnosis: Diagnosis) -> Diagnosis:
        """Adds the result of the upgrade check to a diagnosis, if --target names a distribution."""
        targets = parse_targets(self.options.target)
        if not targets.distribution:
            return diagnosis
        from hadoctor.engine.upgrade import with_upgrade

        absent = [f"{name} is in no bundle" for name in diagnosis.snapshots.absent]
        report = with_upgrade(diagnosis.report, targets, self.rules, self.settings, absent)
        return diagnosis._replace(report=report)

    def poll_again(self, earlier: Diagnosis) -> Diagnosis:
        """Diagnoses all nodes again, by the routes that worked for the `earlier` diagnosis."""
        return self.diagnose(
            self._snapshot_all_nodes(self.on or (), False, earlier.snapshots.ssh_results)
        )

    def diagnose(self, snapshots: Snapshots) -> Diagnosis:
        return self._completed(self._apply_rules(snapshots))

    def _apply_rules(self, snapshots: Snapshots) -> Diagnosis:
        with showing_progress("applying the rules"):
            from hadoctor.diagnosis.run import diagnose

            return diagnose(snapshots, self.rules, self.settings)

    def _preload(self) -> None:
        """Loads the rules and modules that are needed after the probes, while the probes are still
        waiting."""
        self.rules.load(peers=self.on is not None)
        for module in ("diagnosis.run", "collect.inputs.node_subjects", "report.diagnosis"):
            import_module(f"hadoctor.{module}")

    def _with_account(self, world: World, node: NodeSnapshot) -> NodeSnapshot:
        """Returns the node with the facts that tell what has happened, and what the cluster is doing."""
        node = with_recent_log(world, node)
        if self.for_planned_work and not self.options.no_config:
            from hadoctor.diagnosis.stop.skipped_requests import read_request_entries

            self._request_entries[node.name] = read_request_entries(world)
        # The gauges for the loss of a node depend on the replicas that a database needs for its writes.
        if not (self.for_planned_work or "prometheus" in self.options.formats):
            return node
        from hadoctor.collect.probe.replica_and_controller_state import (
            with_replica_and_controller_state,
        )

        return with_replica_and_controller_state(
            world, node, for_planned_work=self.for_planned_work
        )

    def _snapshot_this_node(self, progress: bool, thorough: bool) -> Snapshots:
        from hadoctor.collect.probe.machine import Machine
        from hadoctor.collect.probe.node import probe_node

        world = Machine(list_processes_once=True)
        run_probes = partial(
            probe_node,
            world,
            intrusive=self.options.probe,
            also_intrusive=self._also_intrusive,
            while_waiting=self._preload,
        )
        if progress:
            with counting_progress() as advance:
                probed = run_probes(advance)
        else:
            with showing_progress("checking the node"):
                probed = run_probes()
        probed = probed._replace(node=self._awaited.recall(probed.node))
        if self.account:
            with showing_progress("reading the logs"):
                probed = probed._replace(node=self._with_account(world, probed.node))
        if self.options.probe_fencing:
            from hadoctor.diagnosis.fence_test import this_node_with_plugs

            with showing_progress("asking the fence devices"):
                probed = probed._replace(node=this_node_with_plugs(probed.node))
        if thorough:
            from hadoctor.collect.probe.inventory import with_inventory

            probed = probed._replace(node=with_inventory(world, probed.node))
        from hadoctor.collect.inputs.snapshot import installed_targets
        from hadoctor.collect.snapshots import local_snapshots

        targets = targets_for_node(self.options.target, installed_targets(probed.node))
        return local_snapshots(probed.node, targets, max(probed.seconds.values(), default=0.0))

    def _snapshot_all_nodes(
        self, on: Sequence[str], thorough: bool, earlier: Sequence[NodeResult] = ()
    ) -> Snapshots:
        from hadoctor.cli.all_nodes import parse_destinations, poll_all_nodes
        from hadoctor.collect.remote.survey import run_all_probes

        def poll(world: RemoteWorld) -> NodeSnapshot:
            node = run_all_probes(world, thorough=thorough, is_repeated=bool(earlier))
            node = self._awaited.recall(node)
            return self._with_account(world, node) if self.account else node

        named = parse_destinations(self._named or ())
        guessed = [
            destination for destination in parse_destinations(on) if destination not in named
        ]
        survey = poll_all_nodes(
            named, self._preload, poll, earlier, quiet=self.for_planned_work, guessed=guessed
        )
        if self.options.probe_fencing:
            from hadoctor.diagnosis.fence_test import survey_with_plugs

            with showing_progress("asking the fence devices"):
                survey = survey_with_plugs(survey)
        from hadoctor.collect.inputs.snapshot import installed_targets
        from hadoctor.collect.snapshots import Snapshots, make_member

        members = tuple(
            make_member(
                result.name,
                result.node,
                targets_for_node(self.options.target, installed_targets(result.node)),
            )
            for result in survey.node_results
        )
        # The route to this machine has no ssh destination.
        local_name = next(
            (result.name for result in survey.node_results if not result.route.destination), ""
        )
        return Snapshots(
            members, tuple(survey.unreachable), local_name, survey.seconds, survey.node_results
        )

    def _diagnose_files(self) -> Diagnosis:
        from hadoctor.collect.inputs.file_content import read_stdin
        from hadoctor.diagnosis.input_files import read_inputs

        if "-" in self.bundles and sys.stdin.isatty():
            say("paste, then Ctrl-D")
        stdin = read_stdin() if "-" in self.bundles else b""
        with showing_progress("reading the input"):
            inputs = read_inputs(list(dict.fromkeys(self.bundles)), stdin, with_history=True)
        if not inputs.captures and not inputs.parts:
            fail([f"{entry.path}: {entry.error}" for entry in inputs.unreadable], Exit.INPUT)
        return self.diagnose_inputs(inputs)

    def diagnose_inputs(self, inputs: DiagnoseInput) -> Diagnosis:
        """Returns the diagnosis of files that have been read, and have bundles or pasted text."""
        from hadoctor.diagnosis.bundles import UnrelatedError, snapshots_of_captures

        targets = partial(targets_for_node, self.options.target)
        if not inputs.captures:
            from hadoctor.diagnosis.pasted import diagnose

            with showing_progress("applying the rules"):
                return diagnose(inputs.parts, inputs.unreadable, targets, self.rules, self.settings)
        try:
            with showing_progress("reading the bundles"):
                bundled = snapshots_of_captures(inputs.captures, inputs.unreadable, targets)
        except UnrelatedError as error:
            fail(str(error), Exit.USAGE)
        diagnosis = self._apply_rules(bundled._replace(archive_logs=inputs.archive_logs))
        return diagnosis._replace(history=diagnosis.report.account.history)


def _user_with_untried_login() -> str:
    """Returns the user behind sudo, if a report may recommend that user's own ssh."""
    user = sudo_user_if_root_lacks_keys()
    if not user:
        return ""
    from hadoctor.collect.remote.masters import MASTERS

    return "" if MASTERS.has_failure else user
