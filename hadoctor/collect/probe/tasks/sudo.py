"""Asks sudo what a user may run. The rules stay on the node, and only the result is returned. This module
also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterator
from fnmatch import fnmatchcase

from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown

_SUDO_LISTING_MARKERS = ("may run the following commands", "is not allowed to run sudo")


def refused_by_sudo(world: World, user: str, commands: list[str]) -> tuple[str, ...] | Unknown:
    """Returns the commands that the user cannot run as root without a password. A `*` at the end of an
    argument represents an unknown ending."""
    if not world.root:
        # sudo would log the attempt, and may send a mail about it.
        return Unknown("the rules of sudo need root to be read", Missing.NO_PERMISSION)
    result = world.run("sudo", "-n", "-ll", "-U", user)
    if isinstance(result, Unknown):
        return result
    if not any(marker in result.out for marker in _SUDO_LISTING_MARKERS):
        # Its error messages can quote lines of sudoers.
        return Unknown(f"sudo -ll -U {user} does not list the rules of that user")
    rules = list(_read_sudo_rules(result.out))
    if any(rule.startswith("^") or " ^" in rule for rule, _ in rules):
        return Unknown(f"the rules of sudo for {user} have regular expressions")
    # The last rule that matches counts.
    return tuple(
        command
        for command in commands
        if not next(
            (permitted for rule, permitted in reversed(rules) if _matches_sudo_rule(rule, command)),
            False,
        )
    )


def _read_sudo_rules(listing: str) -> Iterator[tuple[str, bool]]:
    """Yields each command that may be run as root or is excluded, and whether it runs without a
    password."""
    defaults, *entries = re.split(r"(?m)^ +RunAsUsers:", listing)
    for entry in entries:
        users, _, body = entry.partition("\n")
        options, _, listed = body.partition("Commands:\n")
        # sudo wraps long lines.
        listed = re.sub(r"\n +", " ", listed)
        # The last mention of the option counts, and `!authenticate` is NOPASSWD.
        needs_password = re.findall(r"(!?)\bauthenticate\b", defaults + options)[-1:] != ["!"]
        # The entry applies if it allows root, or any group (%) or netgroup (+), which may have root as a
        # member.
        if re.search(r"(?<![\w!-])(?:ALL|root|#0)(?![\w-])|[%+]", users):
            # Each match is the `!` that excludes a command, if there is one, and the command.
            for line in re.findall(r"(?m)^\t(?:sha\d+:\S+ )*(!?) *(.+)", listed):
                yield line[1].replace("\\", "").strip(), not needs_password and not line[0]


def _matches_sudo_rule(rule: str, command: str) -> bool:
    """Returns whether a rule of sudo covers a command. sudo compares the programs themselves, and /sbin is
    often a link to /usr/sbin."""
    program, _, arguments = rule.partition(" ")
    path, _, actual = command.partition(" ")
    program += "*" if program.endswith("/") else ""
    same_program = any(
        fnmatchcase(alias, program) for alias in (path, path.replace("/usr/", "/", 1))
    )
    # Where the command has an unknown ending (`prefix*`), any ending that the rule has after the same
    # prefix is accepted.
    for start in re.findall(r"(\S+)\*(?: |$)", actual):
        arguments = re.sub(re.escape(start) + r"[^\s*]+", start + "*", arguments)
    return rule == "ALL" or (same_program and fnmatchcase(actual, arguments or "*"))
