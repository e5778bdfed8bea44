"""Reads and tests a text of corosync.conf, with the rules or with corosync itself."""

from __future__ import annotations

from functools import lru_cache

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Unknown
from hadoctor.facts.node.config_drift import Difference
from hadoctor.facts.node.processes import Stack
from hadoctor.finding import Reported
from hadoctor.model.corosync import Corosync
from hadoctor.model.options import logging, timers
from hadoctor.model.reload import find_changes
from hadoctor.repair.work.actions import CONF
from hadoctor.repair.work.step import Argv
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS, Target, Targets

HARMLESS_OPTIONS = frozenset(option.path for option in (*timers.OPTIONS, *logging.OPTIONS))
"""Options that may differ between the nodes for a while. With different keys, nodes, links or
votes, a reload can split the cluster."""
TWO_NODE = "quorum.two_node"


@lru_cache(maxsize=32)
def parse_conf(text: bytes, targets: Targets) -> Corosync | None:
    model = corosync_subject(Source(CONF, text), targets.corosync).facts.get(Corosync)
    return model if isinstance(model, Corosync) else None


def reads_conf(stack: Stack | Unknown) -> bool:
    """Returns whether the running corosync uses the default file, as far as is known."""
    process = None if isinstance(stack, Unknown) else stack.corosync
    return process is None or process.config_path in ("", CONF)


def may_differ(difference: Difference) -> bool:
    """Returns whether a reload applies a setting, and members with and without it work together."""
    option = difference.option
    return difference.reloadable and (not option or option.path in {*HARMLESS_OPTIONS, TWO_NODE})


def why_rejected(text: bytes, release: Target) -> str:
    """Returns why corosync rejects a file on any host, if it does."""
    return next((str(hit) for hit in check_conf(text, release) if hit.finding.blocks), "")


@lru_cache(maxsize=32)
def check_conf(text: bytes, release: Target) -> tuple[Reported, ...]:
    """Checks a file, regardless of settings and suppressions."""
    # This release will read the file, even if the file looks like one for corosync 2.
    release = release._replace(origin="chosen")
    file = corosync_subject(Source(CONF, text), release)._replace(suppression_comments=())
    return run([file], select_rules(), DEFAULT_TARGETS._replace(corosync=release)).findings


def conf_test(path: str, corosync: Target) -> Argv:
    """Returns the command that tests a corosync.conf. Corosync 2 has no option for the path."""
    if corosync.since("3.0"):
        return "corosync", "-t", "-c", path
    return "env", f"COROSYNC_MAIN_CONFIG_FILE={path}", "corosync", "-t"


def needs_replacing(present: Corosync | Unknown, wanted: Corosync, release: Target) -> bool:
    """Returns whether a node's corosync.conf differs from the wanted one in its meaning."""
    if isinstance(present, Unknown) or find_changes(present, wanted):
        return True
    # Corosync stores nothing for an invalid line, so the keys alone would not show it.
    texts = {present.source.data, wanted.source.data}
    return len(texts) > 1 and any(why_rejected(text, release) for text in texts)
