"""`hadoctor diagnose BUNDLE…`: diagnoses a cluster from support bundles or saved facts."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from functools import partial
from typing import NoReturn

from hadoctor.bundle.collected import NOT_COLLECTED
from hadoctor.bundle.diagnosis import UnrelatedError, diagnose_bundles
from hadoctor.bundle.nodes import Capture, read
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.output import colored, say_unseen, write, write_outputs
from hadoctor.cli.parsed import Options
from hadoctor.cli.progress import working
from hadoctor.cli.run_check import exit_code, outputs, rule_set
from hadoctor.cli.target import parse
from hadoctor.facts.node.unseen import Part
from hadoctor.facts.subject import Input
from hadoctor.report import bundles, terminal
from hadoctor.report.board import COLUMNS
from hadoctor.report.cluster_board import document

OPTIONAL = (Part.MEMBERSHIP, Part.QUORUM, Part.FENCING)
"""Some tools never collect these, so their absence does not change the exit code."""


def run_bundles(options: Options, paths: Sequence[str]) -> NoReturn:
    also = outputs(options)
    config, rules = rule_set(options)
    with working("reading the bundles"):
        inputs = [one for path in dict.fromkeys(paths) for one in read(path)]
    captures = [one for one in inputs if isinstance(one, Capture)]
    unreadable = [one for one in inputs if isinstance(one, Input)]
    if not captures:
        fail([f"{one.path}: {one.error}" for one in unreadable], Exit.INPUT)
    try:
        with working("diagnosing"):
            found = diagnose_bundles(
                captures, unreadable, rules, config.settings(), partial(parse, options.target)
            )
    except UnrelatedError as error:
        fail(str(error), Exit.USAGE)
    report = found.diagnosis.report._replace(
        bundles=bundles.as_json(found), caveats=tuple(bundles.gaps(found))
    )
    if options.format == "human":
        lines = document(
            found.diagnosis,
            bundles.collected(found),
            terminal.columns_of(sys.stdout) or COLUMNS,
            verbose=options.verbose,
            selected=bool(options.select),
            background=bundles.background(found, verbose=options.verbose),
            caveats=report.caveats,
        )
        terminal.write(lines, sys.stdout, color=colored(options.color))
    else:
        write(report, options, sys.stdout)
        for line in report.caveats:
            say(line)
    say_unseen(report, options)
    write_outputs(report, options, also)
    unseen = (u for u in report.unseen if u.part not in OPTIONAL or NOT_COLLECTED not in u)
    sys.exit(exit_code(report._replace(unseen=tuple(unseen)), options))
