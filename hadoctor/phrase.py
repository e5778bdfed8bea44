"""Phrases that many messages share, one for each idea."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.command import Command, Instruction, Instructions, from_steps, instruction, sh

REJECTED = "corosync rejects the whole file"
IGNORED = "corosync accepts the key but ignores it"
NOT_STARTED = "corosync loads the file but does not start"
NOT_USED = "Pacemaker ignores it"
AGENT_ERROR = "the agent reports a configuration error, so the resource cannot run on any node"
TO_KNET = "switch to knet on all nodes at once, with the cluster stopped"
INTENTIONAL = "this may be intentional"
EVERY_NODE = "make the same change on every node"
SAME_FILE = "all nodes need the same file"
LIVE_CIB = "cibadmin --query"
"""The suffix of `Source.name` for a CIB that was read from a running cluster."""
FIX_COMMAND = sh("hadoctor diagnose --fix")
"""Ends the advice to start, restart or reload the cluster's daemons. By hand, that can get a node fenced or
replace the CIB; the command checks first."""
PLAN_STOP = sh("hadoctor plan --stop NODE")
PREDICTION_HEADING = "Pacemaker's scheduler predicts:"
"""The heading of the scheduler's prediction for a repair."""
IF_WANTED = "If it should run, on this node:"
"""The heading of the commands that undo a state which may be intentional, such as a masked unit."""


def repair_step(text: str) -> Instructions:
    """Returns the step that runs `FIX_COMMAND` after a correction, such as `and reload it with`.

    The output of that command leaves out this step and all later ones, so the correction needs its own."""
    return from_steps([Instruction(text, (FIX_COMMAND,), is_repair=True)])


def drain_command(node: str, options: Sequence[str] = ()) -> Command:
    """Returns the command that moves all services off a node. Unlike a bare standby, it first checks that
    they can move, and fails unless they work afterwards."""
    return sh("{} -- {}", sh("hadoctor drill --keep-standby {}", options), node)


def stop_question(nodes: Sequence[str], options: Sequence[str]) -> Command:
    """Returns the command that makes all requests, and fails unless the nodes may be stopped."""
    stops = [f"--stop={name}" for name in nodes]
    return sh("hadoctor plan {} {} --fail-on unsafe", stops, options)


def after_plan(text: str) -> Instructions:
    """Returns the advice to restart a member, where `FIX_COMMAND` may have no repair."""
    return instruction(f"{text} after you have previewed the stop", PLAN_STOP)


def after_probe(text: str) -> Instructions:
    """Returns the advice to end maintenance. Without the refresh, a service that was moved by hand starts
    twice. A refresh of all resources would also erase the history by which the cluster stops an edited or
    deleted one."""
    condition = "after you have refreshed each resource started or stopped by hand"
    return instruction(f"{text} {condition}", sh("crm_resource --refresh -r NAME"))


def did_you_mean(suggestion: str | None) -> str:
    """Returns the end of a message about an unknown word, e.g. `; did you mean 'token'?`; empty without a
    suggestion."""
    return f"; did you mean '{suggestion}'?" if suggestion else ""


def masked_reason(unit: str) -> str:
    """Returns why hadoctor does not enable or start a masked systemd unit."""
    return f"{unit} is masked, probably on purpose"


def must_be(name: str, expected: str, value: str) -> str:
    """Returns a message such as `token must be an integer, not '5s'`."""
    if not value:
        return f"{name} is empty; it must be {expected}"
    return f"{name} must be {expected}, not '{value}'"


def listed(words: Iterable[str], most: int = 5) -> str:
    """Returns the words as `a`, `a and b` or `a, b and c`. A list of more than `most` words ends with a
    count."""
    items = list(words)
    if len(items) > most:
        items[most - 1 :] = [f"{len(items) - most + 1} more"]
    return " and ".join([", ".join(items[:-1]), items[-1]]) if len(items) > 1 else "".join(items)


def have_joined(nodes: Sequence[str]) -> str:
    return f"{listed(nodes)} {'has' if len(nodes) == 1 else 'have'} joined"


def quoted(names: Sequence[str], most: int = 3) -> str:
    """Returns the names as a quoted list, e.g. `'a', 'b' and 5 more`."""
    return listed((f"'{name}'" for name in names), most)


def either(words: Sequence[str]) -> str:
    """Returns the words as alternatives: `a, b or c`."""
    return " or ".join(filter(None, (", ".join(words[:-1]), words[-1])))


def use_default(name: str) -> str:
    """Returns the title of a fix, e.g. `remove token to use the default`."""
    return f"remove {name} to use the default"


def too_long(what: str, length: int, unit: str, maximum: int) -> str:
    """Returns a message such as `line too long: 742 bytes (maximum 510)`."""
    return f"{what} too long: {length} {unit} (maximum {maximum})"
