"""Chooses the releases of pcs and Pacemaker that commands are read for."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import get_args

from hadoctor.model.pcs.cib import OldForm
from hadoctor.source import Source
from hadoctor.syntax.pcs import Invocation
from hadoctor.target import PACEMAKER_TARGETS, PCS_TARGETS, Origin, Target, Targets, release

_PACEMAKER_FOR_PCS = {"0.9": "2.0", "0.10": "2.1", "0.11": "2.1", "0.12": "3.0", "next": "3.0"}
"""The Pacemaker series that distributions ship with each pcs series. pcs 0.9 is for Pacemaker 1.1, which is
treated as 2.0."""
_PCS_FOR_PACEMAKER = {"2.0": "0.10", "2.1": "0.11", "3.0": "0.12"}
_COMMAND = r"(?m)^(?![ \t]*(?:echo|printf)\b)[^#\n]{0,200}\bpcs (?:-f \S+ |--\S+ ){0,5}"
_OLD_AUTH, _NEW_AUTH = r"cluster auth \S", r"host auth\b"
_OLD_SETUP, _NEW_SETUP = r"cluster setup\b.*--name", r"cluster setup (?!.*--(?:name|help))\S+ \S"
_OLD_PROMOTION = r"resource (?:create .* (?:--)?)?master(?!\S)"
_NEW_PROMOTION = r"resource (?:create [^#\n]* )?promotable(?!\S)"
_SPELLINGS = ((_OLD_AUTH, _NEW_AUTH), (_OLD_SETUP, _NEW_SETUP), (_OLD_PROMOTION, _NEW_PROMOTION))
"""Commands of pcs 0.9, each with its successor, which that release rejects."""
_BRANCH = r"(?m)^[ \t]*(?:else|elif|esac|when:)(?!\S)|\|\|\s*(?:sudo )?pcs "
_CONDITION_ON_RELEASE = (
    r"(?im)^[ \t{%-]*(?:if |elif |case |when:\s*).{0,200}"
    r"(?:version|release|major|rhel|centos|(?<![a-z])ver\b)"
)


def match_releases(targets: Targets) -> Targets:
    """Returns the releases to check against (`targets`), with a pcs and a Pacemaker that ship together.

    A release is `assumed` if neither the user nor the input names it. Such a release is derived from the
    other one, if that comes from a more reliable source."""
    pcs, pacemaker = targets.pcs, targets.pacemaker
    # `Origin` lists the most reliable origin first, so a lower rank means better known.
    rank = get_args(Origin).index
    if pcs.assumed and rank(pacemaker.origin) < rank(pcs.origin):
        return targets._replace(
            pcs=PCS_TARGETS[_PCS_FOR_PACEMAKER[pacemaker.name]]._replace(origin="default")
        )
    if pacemaker.assumed and rank(pcs.origin) < rank(pacemaker.origin):
        series = PACEMAKER_TARGETS[_PACEMAKER_FOR_PCS[pcs.name]]
        return targets._replace(pacemaker=series._replace(origin="default"))
    return targets


def rejected_forms(forms: Iterable[OldForm], pcs: Target) -> tuple[OldForm, ...]:
    """Returns the forms that this release of pcs rejects, without duplicates."""
    return tuple(dict.fromkeys(form for form in forms if pcs.since(form.removed_in)))


def targets_accepting(forms: Sequence[OldForm], targets: Targets, source: Source) -> Targets | None:
    """Returns targets with the newest pcs that accepts these forms of `source`; None if there are none.

    That is a guess, so it is also None if anything speaks against it: a known or installed pcs, a known
    Pacemaker that is newer, or another command of the text."""
    if not forms or not targets.pcs.assumed:
        return None
    first_rejecting = min(release(form.removed_in) for form in forms)
    pcs = [target for target in PCS_TARGETS.values() if target.release < first_rejecting][-1]
    if not targets.pacemaker.assumed and targets.pacemaker.name > _PACEMAKER_FOR_PCS[pcs.name]:
        return None
    commands = _all_commands(source)
    needs_newer = pcs.before("0.10") and any(_has_command(commands, new) for _, new in _SPELLINGS)
    is_overruled = needs_newer or targets.pcs.origin == "installed"
    if is_overruled and not _has_branches_for_releases(source.file.text, commands):
        return None
    return match_releases(targets._replace(pcs=pcs._replace(origin="file")))


def overruled_pcs(forms: Sequence[OldForm], targets: Targets, source: Source) -> str:
    """Returns the older series of pcs that a text fits, if only the installed pcs speaks against it."""
    if targets.pcs.origin != "installed":
        return ""
    elsewhere = targets._replace(pcs=targets.pcs._replace(origin="default"))
    older = targets_accepting(forms, elsewhere, source)
    return older.pcs.name if older else ""


def old_auth_forms(invocations: Iterable[Invocation], source: Source) -> list[OldForm]:
    """Returns each `cluster auth` with nodes. Many scripts for a newer pcs keep one as a fallback."""
    forms = []
    for command in invocations:
        words = [word.text for word in command.words]
        nodes = words[2:] if words[:2] == ["cluster", "auth"] else []
        if not nodes or {"help", "--help", "-h"} & {*nodes, *command.options}:
            continue
        at = command.words[0].at
        # `host auth` has no --force or --local, and another notation for ports.
        is_plain = command.options.keys() <= {"-u", "-p"} and ":" not in "".join(nodes)
        replacement = "host" if is_plain else ""
        forms.append(
            OldForm(at, "'cluster auth' with nodes", "0.10", "host auth NODE...", replacement)
        )
    # The whole file is searched, as a plain `host auth` is not among the commands of `source`.
    if forms and _has_branches_for_releases(source.file.text, source.file.text):
        return []
    return forms


def _all_commands(source: Source) -> str:
    """Returns the commands, one to a line. `source` may be only one function of a script."""
    script = source.file.text if source.file.text.startswith("#!") else ""
    return re.sub(r"(?:[ \t]|\\\r?\n)+", " ", f"{source.text}\n{script}")


def _has_command(commands: str, pattern: str) -> bool:
    return re.search(_COMMAND + pattern, commands) is not None


def _has_branches_for_releases(file: str, commands: str) -> bool:
    """Returns whether a file may run its old commands only where pcs is old."""
    if re.search(_CONDITION_ON_RELEASE, file):
        return True
    return re.search(_BRANCH, file) is not None and any(
        _has_command(commands, old) and _has_command(commands, new) for old, new in _SPELLINGS
    )
