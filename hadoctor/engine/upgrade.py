"""Answers "can I upgrade?": compares the findings for the current releases with those for the target, the
release of a distribution to upgrade to.

A node runs the current daemons and agents, so its diagnosis and its repairs never use the target. Only its
configurations are read again for the target."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.inputs.cib_names import with_cib_names
from hadoctor.collect.inputs.files import from_bytes
from hadoctor.collect.inputs.partial_configs import as_partial
from hadoctor.defect import ForOlderRelease
from hadoctor.edit import apply
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.releases import read_for_its_release
from hadoctor.engine.results import Change, Report, Upgrade, location_key
from hadoctor.engine.settings import Settings
from hadoctor.facts.input_facts import AsCorosync3
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.subject import COROSYNC, NODE, PACEMAKER, Subject
from hadoctor.finding import Reported, Severity
from hadoctor.model.pacemaker.dropped_features import dropped_features
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.target import DEFAULT_TARGETS, DISTRIBUTIONS, Targets


def with_upgrade(
    report: Report,
    targets: Targets,
    rules: RuleSelection,
    settings: Settings,
    also_unchecked: Sequence[str] = (),
) -> Report:
    """Returns the report with its `upgrade` filled in.

    `targets` must name a distribution."""
    checker = _UpgradeChecker(targets, rules, settings)
    configurations = [subject for subject in report.subjects if subject.scope != NODE]
    files: list[Subject] = []
    nodes: dict[str, list[Subject]] = {}
    # Only the first configuration of each file is taken: reading it again also yields the others, as its
    # `parts`.
    for subject in {
        configuration.input.path: configuration for configuration in reversed(configurations)
    }.values():
        # The configurations of a node have the node's releases as their targets, and not the distribution.
        of_node = not (subject.targets or targets).distribution
        (nodes.setdefault(subject.saved_facts_path, []) if of_node else files).insert(0, subject)
    names = {file.input.path for file in files}
    changes = checker.changes(
        files,
        [reported for reported in report.findings if reported.finding.at.source.name in names],
    )
    # A change that several nodes need is listed once.
    shared: dict[tuple[object, ...], Change] = {}
    for node_subjects in reversed(nodes.values()):
        for change in checker.changes(
            node_subjects, checker.findings(_read_for_target(node_subjects, targets))
        ):
            shared.setdefault((change.reported.code, change.reported.finding.message), change)
    changes += shared.values()
    listed = {location_key(change.reported) for change in changes}
    errors = (reported for reported in report.findings if reported.severity is Severity.ERROR)
    unchecked = (*also_unchecked, *_unchecked(report, configurations, targets.distribution))
    upgrade = Upgrade(
        targets.distribution,
        tuple(sorted(changes, key=lambda change: -change.reported.severity)),
        tuple(_missing_inputs(report)),
        tuple(dict.fromkeys(unchecked)),
        needs_stop=checker.needs_stop,
        other_errors=sum(location_key(error) not in listed for error in errors),
    )
    return report._replace(upgrade=upgrade)


class _UpgradeChecker:
    """Runs the rules on configurations alone."""

    def __init__(self, targets: Targets, rules: RuleSelection, settings: Settings) -> None:
        self.targets, self.rules, self.settings = targets, rules, settings
        self.needs_stop = False
        """Whether a checked file moves from corosync 2 to 3, whose nodes cannot be in one cluster."""

    def findings(self, subjects: Sequence[Subject]) -> Sequence[Reported]:
        return run(subjects, self.rules, DEFAULT_TARGETS, self.settings).findings

    def changes(self, subjects: Sequence[Subject], findings: Sequence[Reported]) -> list[Change]:
        """Returns those `findings` for the target that matter for the upgrade: the warnings and errors that
        the current releases do not have."""
        today = {subject.input.path: subject for subject in self._read_for_today(subjects)}
        known = {
            (*location_key(reported), reported.severity)
            for reported in self.findings(list(today.values()))
        }
        self.needs_stop |= any(map(self._leaves_corosync_2, today.values()))
        return [
            Change(
                reported, self._possible_today(reported, today.get(reported.finding.at.source.name))
            )
            for reported in findings
            if reported.severity > Severity.INFO
            and (
                (*location_key(reported), reported.severity) not in known
                # Blocking findings and outdated settings are listed even if the current release has them too:
                # that release may be wrongly assumed, or the node may be half upgraded.
                or reported.finding.blocks
                or isinstance(reported.finding.data, ForOlderRelease)
            )
        ]

    def _read_for_today(self, subjects: Sequence[Subject]) -> Iterator[Subject]:
        """Yields the subjects, read for the releases that run today.

        These are the node's releases, or those that a file names, or else those of the distribution's
        previous release. If there is none, the file is left out, so all its findings are treated as new."""
        earlier = DISTRIBUTIONS[self.targets.distribution].previous_release
        defaults = DEFAULT_TARGETS.with_("distribution", earlier) if earlier else DEFAULT_TARGETS
        defaults = Targets(*(target._replace(origin="default") for target in defaults))
        for subject in subjects:
            releases = subject.targets or self.targets
            if releases.distribution and not earlier:
                continue
            releases = defaults if releases.distribution else releases
            if new := _read_again(subject, releases):
                guessed = read_for_its_release(new, releases)
                # The distribution's previous release beats a guess, unless only corosync 2 runs the file.
                yield guessed if isinstance(guessed.facts.get(AsCorosync3), AsCorosync3) else new

    def _leaves_corosync_2(self, today: Subject) -> bool:
        old = today.scope == COROSYNC and (today.targets or DEFAULT_TARGETS).corosync.before("3")
        return old and self.targets.corosync.since("3")

    def _possible_today(self, reported: Reported, today: Subject | None) -> bool:
        """Returns whether the current release accepts the fix. A fix without edits cannot be tried."""
        if today is None or today.source is None or today.targets is None:
            return False
        source, fix = today.source.file, reported.finding.fix
        if (
            not fix
            or not fix.edits
            or any(edit.span.source.data != source.data for edit in fix.edits)
        ):
            return not self._leaves_corosync_2(today)
        # The releases are marked as chosen by the user. Otherwise the fixed text could be recognised as one
        # for a newer release, and be checked against that.
        pinned = Targets(*(target._replace(origin="chosen") for target in today.targets))
        fixed = today._replace(original_bytes=apply(source.data, list(fix.edits)))
        before, after = _read_again(today, pinned), _read_again(fixed, pinned)
        return bool(before and after and self._problems(after) <= self._problems(before))

    def _problems(self, subject: Subject) -> set[tuple[str, Severity]]:
        findings = self.findings([subject])
        return {
            (reported.code, reported.severity)
            for reported in findings
            if reported.severity > Severity.INFO
        }


def _read_again(subject: Subject, targets: Targets) -> Subject | None:
    """Returns a file, read for other releases, with all that is known about its node or folder."""
    if subject.source is None:
        return None
    data = subject.original_bytes or subject.source.file.data
    new = from_bytes(
        subject.input.path, data, targets, subject.companion_folder, subject.input.kind
    )
    if not isinstance(new, Subject):
        return None
    if isinstance(old := subject.facts.get(Pacemaker), Pacemaker) and old.is_partial:
        new = as_partial(new)
    facts, new_targets = new.facts.merged(subject.facts), new.targets or targets
    return subject._replace(facts=facts, targets=new_targets, saved_facts_path="", parts=new.parts)


def _read_for_target(subjects: Sequence[Subject], targets: Targets) -> list[Subject]:
    """Returns the configurations of one node, read for the target."""
    return [
        with_cib_names(new, *subjects)
        for subject in subjects
        if (new := _read_again(subject, targets))
    ]


def _missing_inputs(report: Report) -> Iterator[str]:
    """Yields the missing inputs without which it is unknown whether the upgrade is possible."""
    yield from (f"{item.path} could not be read" for item in report.unreadable)
    if not report.subjects:
        yield "there is no configuration"
    for node in (subject for subject in report.subjects if subject.scope == NODE):
        languages = {
            subject.scope
            for subject in report.subjects
            if subject.saved_facts_path == node.saved_facts_path
        }
        if COROSYNC not in languages:
            name = node.saved_facts_path or node.input.path
            yield f"corosync.conf {f'of {name} ' if name else ''}is not known"
    # All nodes share the CIB, so one copy is enough.
    if not any(subject.scope == PACEMAKER for subject in report.subjects):
        hosts = (
            subject.facts.get(Identity) for subject in report.subjects if subject.scope == NODE
        )
        if any(not isinstance(host, Identity) or host.pacemaker for host in hosts):
            yield "the CIB is not known"


def _unchecked(report: Report, configurations: Sequence[Subject], name: str) -> Iterator[str]:
    """Yields what the upgrade check could not cover."""
    dropped_agents, title = dropped_features(name), DISTRIBUTIONS[name].title
    cibs = (configuration.facts.get(Pacemaker) for configuration in configurations)
    used = [
        primitive.agent
        for cib in cibs
        if isinstance(cib, Pacemaker)
        for primitive in cib.primitives
    ]
    if not any(subject.scope == NODE for subject in report.subjects):
        languages = {configuration.scope for configuration in configurations}
        for language, what in ((COROSYNC, "corosync.conf"), (PACEMAKER, "the CIB")):
            # Proxmox VE has no Pacemaker, so no CIB is expected.
            if language not in languages and not (language == PACEMAKER and name.startswith("pve")):
                yield f"{what}, which is not among the files"
    # This names a kind of agents for which hadoctor does not know which ones the distribution ships.
    if used and dropped_agents.unlisted_agent_kinds:
        kind = dropped_agents.unlisted_agent_kinds
        yield f"whether {title} has all {kind} in use: hadoctor has no complete list"
    for agent in filter(None, used):
        if caveat := dropped_agents.uncertain_agents.get(agent.name):
            yield f"{agent.name}: {caveat}"
