"""Finds the corosync.conf and the Pacemaker configuration of one cluster among the arguments of `plan`."""

from __future__ import annotations

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import Options
from hadoctor.cli.plan_run import find_run, role_paths, with_misspelt_names
from hadoctor.collect.inputs.notations import PCS
from hadoctor.engine.config import Config
from hadoctor.engine.inputs import read_arguments
from hadoctor.facts.pairing import is_verbatim, pair_configurations
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Template
from hadoctor.scheduler.plan.drift import ClusterFiles, NotCompared
from hadoctor.scheduler.plan.pacemaker import LoadMode
from hadoctor.scheduler.plan.pacemaker.proposed_change import configuration_text, read_change
from hadoctor.target import Targets

_SCRIPT = "a script, a document or a template"
_ROLE_VARIABLES = (
    "has variables of the Ansible role ha_cluster, so it is not used;"
    " hadoctor plan predicts their effect, and your playbook applies them"
)


def read_cluster_files(
    options: Options,
    config: Config,
    targets: Targets,
    mode: LoadMode | None,
    *,
    accepts_run: bool = False,
) -> ClusterFiles:
    """Searches the paths as `check` does. Ends the program unless they have the files of one cluster.

    With `accepts_run`, Ansible's variables or a script may take the place of a Pacemaker configuration."""
    inputs = read_arguments(
        options.paths,
        targets,
        config,
        stdin_name=options.stdin_name,
        is_pre_commit_hook=False,
        fixer=None,
        tell=say,
    )
    # A part can be compared or loaded if the user has named it alone, or has said how to load it.
    accepts_part = mode is not None or not (inputs.has_folder or options.paths[1:])
    whole: dict[str, list[Subject]] = {COROSYNC: [], PACEMAKER: []}
    others: list[tuple[Subject, str]] = []
    for subject in (item for item in with_parts(inputs.items) if isinstance(item, Subject)):
        if subject.saved_facts_path in options.paths:
            why = "saved facts are not a change; pass them with --against"
            fail(f"{subject.saved_facts_path}: {why}", Exit.INPUT)
        if subject.saved_facts_path or subject.scope not in whole:
            continue
        if kind := _kind_if_not_whole(subject, accepts_part):
            others.append((subject, kind))
        else:
            whole[subject.scope].append(subject)
    confs, cibs = whole[COROSYNC], whole[PACEMAKER]
    paths = [subject.input.path for subject in (*confs, *cibs)]
    run = None
    if accepts_run and cibs:
        # The role's variables are a second configuration, and may be the one that the user has changed.
        if rivals := role_paths([subject for subject, _ in others], options):
            found = ", ".join((*(cib.input.path for cib in cibs), *rivals))
            fail(f"found several configurations: {found}; specify one of them", Exit.USAGE)
    elif accepts_run:
        run = find_run([subject for subject, _ in others], options, targets, mode)
    if run:
        run = with_misspelt_names(run, inputs.setups, options)
        paths += (file.name for file in run.files)
    unused = {
        item.path: NotCompared(f"{item.path}: {item.error}")
        for item in inputs.items
        if isinstance(item, Input) and not (run and item.path in paths)
    }
    for subject, kind in others:
        path = subject.input.path
        # A directory may well have scripts and notes beside the configuration.
        is_extra = (
            (whole[subject.scope] or run)
            and path not in options.names
            and (kind == _SCRIPT or subject.scope == COROSYNC)
        )
        if path not in paths:
            text = f"{path} is {kind}, not a whole configuration, so it is not used"
            unused[path] = NotCompared(text, is_required=not is_extra)
    if not accepts_run:
        for path in role_paths([subject for subject, _ in others], options):
            is_required = unused[path].is_required if path in unused else True
            unused[path] = NotCompared(f"{path} {_ROLE_VARIABLES}", is_required=is_required)
    if not paths:
        nothing = f"{', '.join(options.names)}: no whole configuration was found"
        fail([*(gap.text for gap in unused.values()), nothing], Exit.INPUT)
    if confs[1:] or cibs[1:] or len(list(pair_configurations((*confs, *cibs)))) > 1:
        advice = "specify one corosync.conf and one Pacemaker configuration of the same cluster"
        fail(f"found several clusters or versions: {', '.join(paths)}; {advice}", Exit.USAGE)
    return ClusterFiles(
        next(iter(confs), None),
        run.subject if run else next(iter(cibs), None),
        tuple(unused.values()),
        inputs.has_folder,
        run,
    )


def _kind_if_not_whole(subject: Subject, accepts_part: bool) -> str:
    """Returns what a file is, if it is not the whole configuration of a program."""
    if subject.source is None or not is_verbatim(subject) or subject.input.kind == PCS:
        return _SCRIPT
    if isinstance(subject.facts.get(Template), Template):
        return _SCRIPT
    if subject.scope == COROSYNC:
        return "" if subject.is_whole_configuration else "a part"
    text = configuration_text(subject)
    if text is None:
        return "damaged"
    change = read_change(subject.source, [text], corosync_predicted_separately=False)
    if change and change.commands:
        return _SCRIPT
    is_whole = not text.pacemaker.is_partial or text.file.cib is not None
    return "" if is_whole or accepts_part else "a part"
