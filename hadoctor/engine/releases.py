"""Decides which release a file is checked for, before the rules run.

The order is: the user's target, what the input states, the installed program, a guess, the default. The
readers have applied all but the guess. Later steps follow `Subject.targets`, and the report names it.

A guide or a script in a repository may have commands for several releases, so it gets `other_targets`."""

from __future__ import annotations

from hadoctor.collect.inputs.local_files import is_local_conf
from hadoctor.collect.inputs.notations import CONF
from hadoctor.engine.apply_rule import applies, apply_rule
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Facts
from hadoctor.facts.input_facts import AsCorosync2, AsCorosync3
from hadoctor.facts.subject import COROSYNC, NODE, Certainty, Subject
from hadoctor.facts.templates import Template
from hadoctor.finding import Finding
from hadoctor.target import COROSYNC_2, DEFAULT_TARGETS, PROGRAMS, Targets

_STACK_GENERATIONS = (
    ("2.4", "2.0", "4.4", "0.9"),
    ("3.0", "2.1", "4.6", "0.10"),
    ("3.1.10", "2.1.11", "4.6", "0.11"),
    ("3.1.10", "3.0", "5", "0.12"),
)
"""Releases that were shipped together, in the order of `PROGRAMS`."""


def read_for_their_releases(subjects: tuple[Subject, ...], targets: Targets) -> tuple[Subject, ...]:
    """Returns the subjects of a run with their final targets. Nothing is guessed about a node, as that
    could hide why it does not start."""
    subjects = tuple(_with_other_targets(subject, targets) for subject in subjects)
    if any(subject.scope == NODE and not subject.saved_facts_path for subject in subjects):
        return subjects
    return tuple(read_for_its_release(subject, targets) for subject in subjects)


def _with_other_targets(subject: Subject, targets: Targets) -> Subject:
    own = (
        [targets.corosync]
        if subject.scope == COROSYNC
        else [targets.pacemaker, targets.crmsh, targets.pcs]
    )
    if subject.certainty is Certainty.WHOLE or any(target.origin == "chosen" for target in own):
        return subject
    others = []
    for releases in _STACK_GENERATIONS:
        other = targets
        for program, release in zip(PROGRAMS, releases, strict=True):
            # The commands of pcs may also write a corosync.conf, for the release that the user chose.
            if program != "corosync" or targets.corosync.origin != "chosen":
                other = other.with_(program, release)
        others.append(other)
    return subject._replace(other_targets=tuple(others))


def read_for_its_release(
    subject: Subject, targets: Targets = DEFAULT_TARGETS, *, is_template: bool = False
) -> Subject:
    """Returns the subject with its final targets. A file that looks like one for corosync 2 gets the facts
    for both releases, even if the guess loses: a fix must not break it for either."""
    if subject.saved_facts_path or subject.input.kind != CONF:
        return subject
    from hadoctor.collect.inputs.corosync import corosync_subject
    from hadoctor.model.corosync import Corosync
    from hadoctor.model.corosync_2_signs import looks_like_corosync_2

    if isinstance(template := subject.facts.get(Template), Template):
        return _with_decided_readings(subject, template, targets)
    newer, conf = subject.facts, subject.facts.get(Corosync)
    if not isinstance(conf, Corosync) or not looks_like_corosync_2(conf, is_template=is_template):
        return subject
    older = corosync_subject(conf.source, COROSYNC_2, subject.companion_folder).facts.merged(newer)
    older_codes, newer_codes = _rule_codes(older), _rule_codes(newer)
    if any(blocks and code not in newer_codes for code, blocks in older_codes.items()):
        return subject  # The guess would only add a reason to reject the file.
    with_both = subject._replace(facts=newer.with_({AsCorosync2: AsCorosync2(older)}))
    if conf.target.origin == "installed":
        return subject if is_local_conf(subject.input.path) else with_both
    guessed = (subject.targets or targets)._replace(corosync=COROSYNC_2)
    if any(newer_codes.values()) and not any(older_codes.values()):
        return subject._replace(
            facts=older.with_({AsCorosync3: AsCorosync3(newer)}), targets=guessed
        )
    # Both releases run the file, or neither. So weak a guess must not add findings.
    return with_both._replace(targets=guessed)


def _with_decided_readings(subject: Subject, template: Template, targets: Targets) -> Subject:
    readings = tuple(
        reading._replace(subject=read_for_its_release(reading.subject, targets, is_template=True))
        for reading in template.readings
    )
    literal = template.literal_subject and read_for_its_release(
        template.literal_subject, targets, is_template=True
    )
    guesses = (
        reading.subject.targets for reading in readings if is_for_corosync_2(reading.subject)
    )
    decided = template._replace(readings=readings, literal_subject=literal)
    return subject._replace(
        facts=subject.facts.with_({Template: decided}), targets=next(guesses, subject.targets)
    )


def is_for_corosync_2(subject: Subject) -> bool:
    """Returns whether the syntax of the file has decided for that release."""
    return subject.targets is not None and subject.targets.corosync == COROSYNC_2


def is_for_pacemaker_1(subject: Subject) -> bool:
    """Returns whether dc-version names that release, or the commands or this machine show pcs 0.9."""
    if subject.targets is None:
        return False
    pacemaker, pcs = subject.targets.pacemaker, subject.targets.pcs
    if pacemaker.assumed:
        return pcs.origin != "chosen" and pcs.before("0.10")
    return pacemaker.origin == "cib" and pacemaker.exact[:1] == (1,)


def _rule_codes(facts: Facts) -> dict[str, bool]:
    """Returns the codes of the findings in a corosync.conf, and whether each blocks corosync. All built-in
    rules run, so that selecting some of them does not change the release."""
    return {
        rule.code: any(finding.blocks for finding in findings)
        for rule in select_rules((), ()).of(COROSYNC)
        if applies(rule, facts)
        if (findings := [item for item in apply_rule(rule, facts) if isinstance(item, Finding)])
    }
