"""Defines a subject: one input of a run together with its facts. Its scope says which rules check it; each
folder of rules has one scope."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from enum import IntEnum
from typing import NamedTuple

from hadoctor.dropped import Dropped
from hadoctor.facts import Facts
from hadoctor.facts.script_commands import Guards, ScriptCommand
from hadoctor.finding import Edit
from hadoctor.source import Source, Span
from hadoctor.syntax.suppression_comments import SuppressionComment
from hadoctor.target import Targets

# Scopes: what a rule checks. Each folder of rules has one of them.
COROSYNC = "corosync"
"""A corosync.conf, or a file in uidgid.d."""
PACEMAKER = "pacemaker"
"""crm text or CIB XML, with the corosync.conf of the same cluster if there is one."""
PAIR = "pair"
"""A Pacemaker configuration and the corosync.conf of the same cluster; both are required."""
NODE = "node"
"""A node, with everything known about it."""
PEERS = "peers"
"""Several nodes of one cluster, from their saved facts."""
FLEET = "fleet"
"""All corosync.conf files of a run."""
SAP = "sap"
"""A Pacemaker configuration with SAP agents."""
CLOUD = "cloud"
"""A corosync.conf, a Pacemaker configuration or both, on a known cloud platform."""
VERDICT = "verdict"
"""A Pacemaker configuration for which a simulation was requested."""
SYNTAX = "syntax"
"""The shell, YAML or Jinja of a script, playbook or template."""
SCOPES = (COROSYNC, PACEMAKER, SAP, CLOUD, VERDICT, PAIR, NODE, PEERS, FLEET, SYNTAX)
# These scopes have no folder. They borrow some rules of the others: see `RuleSelection.of`.
HOST = "host"
"""This node's own corosync.conf, with the few facts that `check` reads from the node."""
SETUP = "host-setup"
"""A file that opens ports, and may set the mode of the key."""
KEY = "key"
"""A file that only sets the mode of the key, or a copy of the key."""


UNJUDGED = "unjudged"
"""The `Input.kind` of a file that was found, but on which an essential check could not run."""


class Input(NamedTuple):
    """An input as it was given. `error` says why it could not be read."""

    path: str
    kind: str
    """The notation or the type of the file, such as `crm`, `pcs` or `uidgid.d`."""
    error: str = ""
    is_failure: bool = False
    """Whether the input exceeds a limit or cannot be opened, rather than has content that hadoctor does not
    support. This fails the run even in a kind of file that would otherwise only be listed."""


class Certainty(IntEnum):
    """How far an input can be taken at face value. `collect/inputs/certainty.py` decides that."""

    EXAMPLE = 0
    """Text for people, such as a guide. It has alternatives and remarks, and may be for any release."""
    FRAGMENT = 1
    """Text for a program, such as a script in a repository. Other steps may add to it or skip parts."""
    WHOLE = 2
    """Text that is used as it is."""


Alternatives = Mapping[Span, Guards]
"""The places of steps in the user's files, each with the conditions under which it runs."""


def allow_no_edit(_edit: Edit) -> bool:
    """Allows no edit. It is a value for `Subject.allows_edit`."""
    return False


class Subject(NamedTuple):
    """An input and its facts."""

    input: Input
    facts: Facts
    companion_folder: str | None = None
    """The folder with the other files that belong to it."""
    scope: str = COROSYNC
    """The scope of the rules that check it alone: COROSYNC, PACEMAKER or NODE."""
    source: Source | None = None
    """The text of the input itself, which fixes change."""
    original_bytes: bytes | None = None
    """The original bytes of the file, if they were damaged and `source` is the restored text."""
    suppression_comments: tuple[SuppressionComment, ...] = ()
    """The comments in the input that are addressed to hadoctor."""
    targets: Targets | None = None
    """The releases to check it against, if they may differ from those of the run."""
    saved_facts_path: str = ""
    """The file with the node's saved facts, if it comes from one."""
    allows_edit: Callable[[Edit], bool] | None = None
    """Returns whether an edit is safe for the file, if the file is more than a plain configuration."""
    may_lack_conf: bool = False
    """Whether the corosync.conf of its cluster may have been left out of the run."""
    parts: tuple[Subject, ...] = ()
    """The other configurations in the same file."""
    alternatives: Alternatives | None = None
    ignored_rules: tuple[str, ...] = ()
    """The rules that would only object to the defaults or choices of the program that generates it."""
    example_key: str = ""
    """If the input is part of an example in a document or a folder of templates: a key for that example. The
    input is never paired with inputs from outside its example."""
    optional_notations: frozenset[str] = frozenset()
    """The notations in this file that are not compared with the plain configurations, and that `--fix` leaves
    alone."""
    file_kind: str = ""
    """One of `COUNTABLE_KINDS` for a file that a search has found, unless it is a plain configuration."""
    excerpt: bool = False
    """Whether any lines of it may be missing."""
    complete_for: tuple[str, ...] = ()
    """The rules whose errors hold although it is an excerpt."""
    certainty: Certainty = Certainty.WHOLE
    search_root: str | None = None
    """The folder in which a search has found the file; None if the user has named it."""
    reread: Callable[[Targets], Subject | Input] | None = None
    """Reads the whole file again for other releases. It is only set below `Certainty.WHOLE`."""
    dropped: tuple[Dropped, ...] = ()
    """What its reader has left out, other than what `PacemakerFile` lists."""
    has_verdict: bool = False
    """Whether a simulation was requested. Its facts then have a `Simulation`, or why there is none."""
    commands: tuple[ScriptCommand, ...] = ()
    """All commands of its file, if it comes from a script, playbook or guide."""
    other_targets: tuple[Targets, ...] = ()
    """The other releases that a fragment or an example may be for."""

    def step_at(self, at: Span) -> tuple[Span | None, Guards]:
        """Returns the task or block that has a place of the user's file, and its conditions."""
        for step, guards in (self.alternatives or {}).items():
            if step.source.name == at.source.name and step.start <= at.start < step.end:
                return step, guards
        return None, ()

    @property
    def prefix(self) -> str:
        """Returns the prefix for the places of findings: the file with the node's saved facts, if any."""
        return f"{self.saved_facts_path}:" if self.saved_facts_path else ""

    @property
    def is_whole_configuration(self) -> bool:
        """Returns whether it is a program's configuration (not a part of corosync's)."""
        is_part_of_conf = self.input.kind == "uidgid.d" or (self.excerpt and self.scope == COROSYNC)
        return self.scope != NODE and not is_part_of_conf
