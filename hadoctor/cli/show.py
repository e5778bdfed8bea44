"""`hadoctor show`: exports the state of nodes or the files of a cluster, or prints the settings in effect or
their schema."""

from __future__ import annotations

import os
import sys
from typing import Annotated

import typer

from hadoctor.cli.completion import complete_from
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.login_scope import opens_logins_with
from hadoctor.cli.options import (
    DEFAULT_OPTIONS,
    AllNodes,
    ConfigFile,
    Ignore,
    NoConfig,
    On,
    Options,
    ProbeFencing,
    Profile,
    Select,
    Target,
)
from hadoctor.cli.progress import counting_progress, showing_progress
from hadoctor.cli.settings import load_config_and_rules

TOPICS = ("facts", "files", "config", "schema")


@opens_logins_with("all_", "on")
def show(
    what: Annotated[
        str,
        typer.Argument(
            metavar="|".join(TOPICS),
            autocompletion=complete_from(TOPICS),
            help="facts: the state of this node as JSON, without secrets."
            " files: the cluster's corosync.conf and Pacemaker configuration, with masks for secrets."
            " config: the settings in effect, and where they come from."
            " schema: the JSON schema of hadoctor.toml.",
        ),
    ],
    paths: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[PATH]...",
            show_default=False,
            help="With config: the files to be checked. With files: the name of the Pacemaker file,"
            " whose ending .crm or .xml chooses the notation (default: the existing file, or the"
            " notation of the cluster's shell).",
        ),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    probe_fencing: ProbeFencing = False,
    probe: Annotated[
        bool,
        typer.Option(
            "--probe",
            help="With facts: also measure the paths to the other nodes, as diagnose does.",
        ),
    ] = False,
    folder: Annotated[
        str | None,
        typer.Option(
            "-o",
            "--output",
            metavar="DIR",
            help="The directory for the cluster's files. With facts and --all or --on: save one file per"
            " node in this directory.",
        ),
    ] = None,
    config: ConfigFile = None,
    no_config: NoConfig = False,
    profile: Profile = None,
    select: Select = None,
    ignore: Ignore = None,
    target: Target = None,
) -> None:
    if what not in TOPICS:
        fail(f"show takes {', '.join(TOPICS)}, not {what!r}", Exit.USAGE)
    options = Options(
        tuple(paths) if paths and what != "files" else DEFAULT_OPTIONS.paths,
        config=config,
        no_config=no_config,
        profile=profile,
        select=tuple(select or ()),
        ignore=tuple(ignore or ()),
        target=tuple(target or ()),
    )
    if what != "config" and options != DEFAULT_OPTIONS:
        unwanted = "settings" if what == "files" else "paths or settings"
        fail(f"show {what} takes no {unwanted}", Exit.USAGE)
    if what not in ("facts", "files") and (all_ or on or folder):
        fail("--all, --on and -o are for show facts and show files", Exit.USAGE)
    if what != "facts" and probe:
        fail("--probe is for show facts", Exit.USAGE)
    if what != "facts" and probe_fencing:
        fail("--probe-fencing is for show facts", Exit.USAGE)
    if what == "config":
        _print_config(options)
    elif what == "schema":
        from hadoctor.cli.show_config import schema_text

        sys.stdout.write(schema_text())
    elif what == "files":
        from hadoctor.cli.show_files import show_files

        if not folder:
            fail("show files writes to a directory: add -o DIR", Exit.USAGE)
        show_files(folder, paths or (), on or ([] if all_ else None))
    elif all_ or on:
        if not folder:
            fail("--all and --on save a file per node: add -o DIR", Exit.USAGE)
        _save_all_facts(on or [], folder, probe_fencing=probe_fencing)
    elif folder is not None:
        fail("-o needs --all or --on; for this node: hadoctor show facts > FILE", Exit.USAGE)
    else:
        _print_local_facts(probe=probe, probe_fencing=probe_fencing)


def _print_config(options: Options) -> None:
    from hadoctor.cli.show_config import config_lines
    from hadoctor.cli.targets import targets_for_files
    from hadoctor.report.text import printable

    config, rules = load_config_and_rules(options)
    targets = targets_for_files(options.target, config.targets)
    for line in config_lines(config, rules, targets, options._asdict()):
        print(printable(line))


def _print_local_facts(*, probe: bool, probe_fencing: bool) -> None:
    from hadoctor.collect.inputs.saved_facts import dump_facts
    from hadoctor.collect.probe.inventory import with_inventory
    from hadoctor.collect.probe.machine import Machine
    from hadoctor.collect.probe.node import probe_node
    from hadoctor.collect.recent_log import with_recent_log

    world = Machine(list_processes_once=True)
    with counting_progress() as advance:
        node = with_recent_log(world, probe_node(world, advance, intrusive=probe).node)
        node = with_inventory(world, node)
    if probe_fencing:
        from hadoctor.diagnosis.fence_test import this_node_with_plugs

        with showing_progress("asking the fence devices"):
            node = this_node_with_plugs(node)
    sys.stdout.write(dump_facts(node) + "\n")


def _save_all_facts(on: list[str], folder: str, *, probe_fencing: bool) -> None:
    from hadoctor.cli.all_nodes import poll_all_nodes, say_unreachable
    from hadoctor.collect.inputs.saved_facts import dump_facts
    from hadoctor.collect.recent_log import with_recent_log
    from hadoctor.collect.remote.survey import run_all_probes

    if os.path.exists(folder) and not os.path.isdir(folder):
        fail(f"-o takes a directory, and {folder} is a file", Exit.USAGE)
    survey = poll_all_nodes(
        on, poll=lambda world: with_recent_log(world, run_all_probes(world, thorough=True))
    )
    if probe_fencing:
        from hadoctor.diagnosis.fence_test import survey_with_plugs

        with showing_progress("asking the fence devices"):
            survey = survey_with_plugs(survey)
    paths = {
        result.name: os.path.join(folder, f"{result.name}.json") for result in survey.node_results
    }
    try:
        os.makedirs(folder, 0o700, exist_ok=True)
        for result in survey.node_results:
            _write_atomically(paths[result.name], dump_facts(result.node) + "\n")
    except OSError as error:
        fail(f"cannot write to {folder}: {(error.strerror or str(error)).lower()}", Exit.USAGE)
    print(*paths.values(), sep="\n")
    say_unreachable(survey.unreachable)
    for unreachable in survey.unreachable:
        if os.path.exists(old := os.path.join(folder, f"{unreachable.name}.json")):
            say(f"{old} is from an earlier run")
    sys.exit(Exit.INPUT if survey.unreachable else Exit.CLEAN)


def _write_atomically(path: str, text: str) -> None:
    """Writes a file under a temporary name, and renames it when it is complete."""
    from hadoctor.util.safe_write import write_file
    from hadoctor.util.signals import deferred_signals

    temporary = f"{path}.{os.urandom(4).hex()}.part"
    with deferred_signals():
        write_file(temporary, text.encode())
        os.replace(temporary, path)
