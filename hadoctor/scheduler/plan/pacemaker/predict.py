"""Predicts what a change would make Pacemaker do."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.embedded.commands import Commands, commands
from hadoctor.collect.inputs.language import CIB, CRM
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.subject import Subject, Template
from hadoctor.model.cib.load import NAMES, SHIPPED, first_with_schema, newest, number
from hadoctor.model.corosync import Corosync
from hadoctor.model.crm.objects import DEFAULTS, SECTIONS, bare, deep
from hadoctor.model.pacemaker.pacemaker import Hidden, Pacemaker
from hadoctor.model.pcs.arguments import implied
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.versions import is_masked
from hadoctor.phrase import listed
from hadoctor.scheduler.plan.pacemaker import Effects, Mode, Note, Prediction
from hadoctor.scheduler.plan.pacemaker import draft as update
from hadoctor.scheduler.plan.pacemaker.draft import Draft, ExistsError, RejectedError, note
from hadoctor.scheduler.plan.pacemaker.script import Script
from hadoctor.scheduler.plan.pacemaker.status import Status, parsed
from hadoctor.scheduler.plan.pacemaker.trial import Trial, managed, with_other_parameters
from hadoctor.scheduler.preview import has_status, situation
from hadoctor.scheduler.simulate import NAME, Scheduler, SchedulerError
from hadoctor.scheduler.start import FEATURE_SET, lean
from hadoctor.scheduler.verdict import Verdict
from hadoctor.scheduler.verdict.survive import Configuration, judge
from hadoctor.source import Source
from hadoctor.syntax.derived import origin
from hadoctor.syntax.element import Element
from hadoctor.target import leading_release

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import Route

LIMIT = 120.0
"""Seconds for all runs of the scheduler."""


class Old(NamedTuple):
    """The cluster before the change."""

    text: Text
    corosync: Corosync | None = None
    taken: float = 0.0
    """When its status was saved."""
    live: bool = False
    route: Route | None = None


class Predicted(NamedTuple):
    prediction: Prediction
    before: Element
    """The configurations, whose findings can be compared."""
    after: Element


def predict(scheduler: Scheduler, change: Change, old: Old, mode: Mode | None = None) -> Predicted:
    """`mode`: how the user wants the text to be taken."""
    chosen = mode if mode and change.text else mode_of(change, old.text)
    before = old.text.pacemaker.configuration
    if doubts := tuple(_doubts(old)):
        return Predicted(Prediction(chosen, unknown=doubts), before, before)
    try:
        version = scheduler.version()
        trial = _trial(scheduler, old, change, version)
    except SchedulerError as error:
        return Predicted(Prediction(chosen, unknown=(Note(str(error)),)), before, before)
    first, deferred = trial.pacemaker, Effects()
    idle = [] if has_status(old.text.file) else list(_never_started(trial))
    try:
        _apply(Draft(trial, old.text.file.targets), change, chosen, old.text)
        deferred = trial.after_maintenance()
    except ExistsError:
        return predict(scheduler, change, old, Mode.REPLACE)
    except SchedulerError as error:
        trial.unknown.append(Note(str(error)))
    except RejectedError as error:
        trial.rejected.append(Note(str(error)))
    _about_stars(trial, old)
    _about_idle(trial, first, idle)
    if trial.commits[1:]:
        trial.assumed.append("the cluster is idle before each commit")
    verdict = _verdict(trial, trial.pacemaker, old) if trial.commits else None
    lost = verdict is not None and not all(loss.survived for loss in verdict.losses)
    earlier = _verdict(trial, first, old).losses if lost else None
    prediction = Prediction(
        chosen,
        f"{NAME} {version}".strip(),
        tuple(trial.commits),
        deferred,
        trial.pending,
        tuple(trial.rejected),
        tuple(dict.fromkeys(trial.unknown)),
        tuple(trial.warnings),
        tuple(dict.fromkeys(trial.assumed if trial.commits or trial.pending else ())),
        verdict,
        None if earlier is None else frozenset(one.node for one in earlier if one.survived),
    )
    return Predicted(prediction, first.configuration, trial.pacemaker.configuration)


def _apply(draft: Draft, change: Change, mode: Mode, old: Text) -> None:
    """Raises ExistsError for a new version of the script that has built the cluster."""
    builds = mode is Mode.COMMANDS and change.text is not None and is_new_version(change.text, old)
    script = Script(draft, corosync=change.corosync, builds=builds)
    if change.text and mode is not Mode.COMMANDS:
        load(draft, change.text, mode)
        if isinstance(change.commands, Commands):
            draft.trial.unknown += script.left_out(change.commands, old.file.source)
    elif isinstance(change.commands, Commands):
        script.follow(change.commands)
    elif change.commands:
        script.load(change.commands, update=False)


def _doubts(old: Old) -> Iterator[Note]:
    pacemaker, file, template = old.text
    if old.live and not has_status(file):
        yield Note("Pacemaker is not running; to compare with its stored CIB, use --against")
    elif template or not pacemaker.sure or file.elsewhere:
        yield Note("the current configuration is incomplete", origin(file.source.span(0, 0)))
    elif not has_status(file):
        for text, at in (note(refusal) for refusal in file.refusals if refusal.refused):
            yield Note(f"the current configuration is not valid: {text}", at)


def _trial(scheduler: Scheduler, old: Old, change: Change, version: str) -> Trial:
    pacemaker, file, _ = old.text
    assumed: list[str] = []
    if not has_status(file):
        pacemaker = _runnable(old, change.text, assumed)
    # In maintenance nothing would start.
    quick = lean(managed(pacemaker.configuration), pacemaker.target)
    working = Pacemaker(quick, pacemaker.target, notation="cib")
    now = situation(scheduler, working, file, Facts({}), old.taken)
    status = Status(parsed(now.cib), assumed=bool(now.assumed))
    if old.taken:
        status.attributes.setdefault("execution-date", str(int(old.taken)))
    assumed += _for_scheduler(status, version)
    if now.assumed:
        for node in change.text.pacemaker.members if change.text else ():
            status.join(node.id or node.name or "", node.name or "")
    # A masked password no longer fits the recorded digests.
    masked = (
        primitive
        for primitive in pacemaker.primitives
        if any(_stars(primitive.element)) and not old.live
    )
    status.started_with(pacemaker.primitives if now.assumed else masked)
    trial = Trial(scheduler, pacemaker, status)
    trial.assumed += (*now.assumed, *assumed)
    if now.assumed:
        trial.assumed.insert(1, "resources run where they would first start")
    return trial


def _for_scheduler(status: Status, version: str) -> Iterator[str]:
    """The shells raise the schema of a CIB if a change needs that. And crm_simulate can neither read a
    later schema than its own, nor record actions with a later feature set."""
    release, schema = leading_release(version), status.attributes.get("validate-with", "")
    own = next((name for name in SHIPPED if first_with_schema(name) <= release), None)
    status.attributes["crm_feature_set"] = FEATURE_SET
    if own and schema in NAMES and number(schema)[0] >= number(own)[0]:
        status.attributes["validate-with"] = own
        status.is_current = True
        if number(schema) > number(own):
            yield f"the cluster's later release decides as {NAME} {version} does"


def _runnable(old: Old, new: Text | None, assumed: list[str]) -> Pacemaker:
    """Files often leave nodes and fencing to the cluster. Without them nothing would run, and every
    change would look harmless."""
    pacemaker, file, _ = old.text
    cib = Cib.of(deep(pacemaker.configuration), file.targets)
    at = cib.source.span(0, 0)
    if not pacemaker.members:
        texts = (pacemaker, *([new.pacemaker] if new else []))
        named = [
            element.get("uname") or element.get("node")
            for text in texts
            for element in text.elements
        ]
        names = [name for name in dict.fromkeys(named) if name and name not in pacemaker.resources]
        names += [name for name in ("node1", "node2") if name not in names][
            : max(0, 2 - len(names))
        ]
        for name in names:
            cib.add(cib.section("nodes"), "node", at, {"id": name, "uname": name})
        assumed.append(f"the nodes are {', '.join(names)}")
    unfenced = pacemaker.fencing is not False and not pacemaker.fence_devices
    if unfenced and not pacemaker.property("have-watchdog"):
        around = cib.add(cib.section("crm_config"), "cluster_property_set", at, {"id": "assumed"})
        cib.set_pairs(around, [implied("have-watchdog", "true", at)])
        assumed.append("fencing works, although no device is configured")
    return Pacemaker(cib.configuration, pacemaker.target, notation=pacemaker.notation)


def _never_started(trial: Trial) -> Iterator[str]:
    started = trial.status.started()
    for primitive in trial.pacemaker.primitives:
        role = primitive.meta("target-role")
        if primitive.id not in started and not (role and (role.value or "").lower() == "stopped"):
            yield primitive.id


def _about_idle(trial: Trial, first: Pacemaker, idle: Sequence[str]) -> None:
    """They may depend on an attribute that only the real cluster has."""
    if idle:
        trial.assumed.append(f"not running, as in the simulation: {listed(idle)}")
    gone = (name for name in idle if name not in trial.pacemaker.resources)
    for name in sorted({*gone, *with_other_parameters(first, trial.pacemaker)}.intersection(idle)):
        why = (
            "never starts in the simulation; to see whether it runs, compare with a CIB with status"
        )
        trial.unknown.append(Note(f"'{name}' {why}"))


def _stars(element: Element) -> Iterator[Element]:
    return (one for one in element.walk() if one.tag == "nvpair" and is_masked(one.get("value")))


def _about_stars(trial: Trial, old: Old) -> None:
    """If the current value is masked too, nobody can tell whether the stars change it."""
    current = old.text.pacemaker
    masked = {(one.get("name"), one.get("value")) for one in _stars(current.configuration)}
    for pair in _stars(trial.pacemaker.configuration):
        if pair.source.file is not current.source.file:
            text = f"'{pair.get('name')}' is masked: the stars would be stored as its value"
            unknown = old.live and (pair.get("name"), pair.get("value")) in masked
            (trial.unknown if unknown else trial.warnings).append(Note(text, origin(pair.span)))


def _verdict(trial: Trial, pacemaker: Pacemaker, old: Old) -> Verdict:
    schema = trial.status.attributes.get("validate-with") or newest(pacemaker.target)
    schemas = ("none", schema) if trial.status.is_current else (schema,)
    configuration = Configuration("", pacemaker, old.corosync, old.text.file.cib, schemas)
    return judge(configuration, on=old.route)


# Decides whether a text replaces the configuration or is applied to it, and does that.

OF_PACEMAKER = frozenset(
    "dc-version cluster-infrastructure cluster-name have-watchdog last-lrm-refresh".split()
)
"""Properties that the cluster writes itself."""
_BATCH = (
    r"(?m)^[ \t]*(?:(?:resource|node) (?:start|stop|restart|move|ban|clear|cleanup|standby|online) \S"
    r"|(?:configure )?(?:delete|rename|modgroup|set) [\w.-]+(?: |$)|configure\b|commit$)"
)


class Text(NamedTuple):
    """A configuration, as `check` reads it."""

    pacemaker: Pacemaker
    file: PacemakerFile
    template: bool = False


class Change(NamedTuple):
    text: Text | None
    commands: Commands | Source | None
    """Those of a script, a document or a playbook; or input for the crm shell."""
    corosync: bool = False
    """Whether its commands for corosync.conf have a prediction of their own."""


def read_change(source: Source, texts: Sequence[Text], *, corosync: bool) -> Change | None:
    """None if there is nothing for Pacemaker in it. `texts`: the configurations in it."""
    text = texts[0] if texts else None
    found: Commands | Source | None = commands(source, any_script=not (text or corosync))
    if found is None and (text is None or text.file.notation == CRM):
        is_batch = re.search(_BATCH, source.text) or (text and text.file.session)
        found = source if is_batch and (text or not corosync) else None
    return Change(text, found, corosync) if text or found else None


def text_of(subject: Subject) -> Text | None:
    pacemaker, file = subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile)
    if isinstance(pacemaker, Unknown) or isinstance(file, Unknown):
        return None
    return Text(pacemaker, file, isinstance(subject.facts.get(Template), Template))


def mode_of(change: Change, old: Text) -> Mode:
    """A text that lists most of the resources is meant to list all. In doubt it replaces, as that
    predicts more stops."""
    if change.commands or change.text is None:
        return Mode.COMMANDS
    new, file, _ = change.text
    if file.notation == CIB:
        return Mode.REPLACE if not _is_made(new.configuration) else Mode.UPDATE
    if Hidden.STATEMENTS in new.hidden or file.elsewhere:
        return Mode.UPDATE
    if file.notation != CRM or (new.whole and new.nodes and new.primitives):
        return Mode.REPLACE
    return Mode.REPLACE if is_new_version(change.text, old) else Mode.UPDATE


def is_new_version(text: Text, old: Text) -> bool:
    """Returns whether it has at least half of the resources again, and is as complete as the old text."""
    new, before = text.pacemaker, old.pacemaker
    again = sum(primitive.id in new.resources for primitive in before.primitives)
    names = {os.path.basename(one.source.name) for one in (text.file, old.file)}
    complete = not new.partial or bool(new.nodes) or (before.partial and old.file.cib is None)
    return complete and (len(names) == 1 or 0 < len(before.primitives) <= 2 * again)


def _is_made(element: Element) -> bool:
    """Returns whether the reader of XML has put it around a section or an object."""
    return element.start == element.end


def load(draft: Draft, text: Text, mode: Mode) -> None:
    """One commit for the whole text."""
    trial, (new, file, template) = draft.trial, text
    at = file.source.span(0, 0)
    if template:
        trial.unknown.append(Note("it has placeholders: pass the rendered file", origin(at)))
    elif mode is Mode.UPDATE and not re.search(r"(?m)^[ \t]*[^#\s]", file.source.text):
        why = "it has no statements; to predict an empty configuration, add --load replace"
        trial.unknown.append(Note(why, origin(at)))
    elif mode is Mode.UPDATE and file.notation == CRM:
        Script(draft).load(file.source, update=True)
    elif refused := [refusal for refusal in file.refusals if refusal.refused]:
        trial.rejected += map(note, refused[:10])
    elif mode is Mode.REPLACE:
        draft.cib = Cib.of(_replaced(trial.pacemaker, new), draft.targets)
        draft.commit(at)
    else:
        _update(draft, deep(new.configuration), whole_sections=file.notation == CIB)
        draft.commit(at)
    unread = (*file.not_understood, *file.unchecked)
    trial.unknown += (Note(one.why, one.at and origin(one.at)) for one in unread)
    trial.unknown += (
        Note("the value of a variable is not known", origin(at)) for at in file.variables
    )
    if mode is Mode.REPLACE:
        trial.rejected += (Note(f"'{at.text}' is not defined", origin(at)) for at in file.elsewhere)


def _update(draft: Draft, configuration: Element, *, whole_sections: bool) -> None:
    """A section of XML replaces that of the cluster, as with `cibadmin --replace --scope`."""
    for section in configuration.children:
        if whole_sections and not _is_made(section):
            draft.cib.remove(draft.cib.section(section.tag))
            draft.cib.insert(section, draft.cib.configuration)
        elif section.tag in (*DEFAULTS, "fencing-topology"):
            update.put(draft, section)
        else:
            for child in section.children:
                update.put(draft, child)


def _replaced(old: Pacemaker, new: Pacemaker) -> Element:
    """The new configuration, with the nodes and properties that Pacemaker would put back."""
    copy = deep(new.configuration)
    missing = (tag for tag in SECTIONS if copy.first(tag) is None)
    copy.children += [Element(tag, copy.source, 0, 0) for tag in missing]
    if new.notation != CIB:
        # The shells change objects in place, and the order of resources decides between equal nodes.
        ranks = {id_: number for number, id_ in enumerate(old.resources)}
        next(copy.all("resources")).children.sort(key=lambda one: ranks.get(one.id, len(ranks)))
    nodes, properties = (next(copy.all(tag)) for tag in ("nodes", "crm_config"))
    listed = {child.get("uname"): child for child in nodes.children}
    for node in (node.element for node in old.nodes):
        own = listed.get(node.get("uname"))
        if own is None:
            nodes.children.append(own := bare(node))
        own.attributes["id"] = node.attributes["id"]
        for tag, hidden in (
            ("instance_attributes", Hidden.NODE_ATTRIBUTES),
            ("utilization", Hidden.CAPACITIES),
        ):
            if (hidden in new.hidden or not listed) and own.first(tag) is None:
                own.children = [*own.children, *map(deep, node.all(tag))]
    for around in properties.children:
        around.children = [
            child for child in around.children if child.get("name") not in OF_PACEMAKER
        ]
    for around in (
        child for section in old.configuration.all("crm_config") for child in section.children
    ):
        kept = [deep(child) for child in around.children if child.get("name") in OF_PACEMAKER]
        own = next((child for child in properties.children if child.id == around.id), None)
        if kept and own is None:
            properties.children.append(own := bare(around))
        if own is not None:
            own.children += kept
    return copy
