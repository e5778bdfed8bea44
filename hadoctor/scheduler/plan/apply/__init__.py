"""Builds the commands with which a person applies what `plan` has shown. Nothing here runs them.

`pacemaker` loads a configuration, and `corosync` distributes corosync.conf."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.sudo_user import sudo_account
from hadoctor.command import Command, Instruction, joined, sh
from hadoctor.facts.subject import COROSYNC, PACEMAKER
from hadoctor.scheduler.plan import ApplySteps, ForecastPart, PlanOutcome
from hadoctor.source import Source


class Terminal(NamedTuple):
    """Writes the commands for a node as the user must enter them on this computer, with ssh and sudo."""

    route: SshRoute | None = None
    """None if this computer is the node."""

    def as_root(self, *commands: Command) -> Command:
        """Returns one command that runs these on the node, and stops at the first that fails."""
        command = joined(" && ", commands)
        if commands[1:]:
            # A shell of their own also keeps `cd` and `export` from changing the user's.
            command = sh("sh -c {}", str(command))
        if self.route:
            return self._with_login(self.route.typed(command))
        return sh("sudo {}", command) if sudo_account() or os.geteuid() else command

    def send(self, path: str, name: str) -> tuple[tuple[Command, ...], Command]:
        """Returns the commands that bring a file to the node, and the one that then takes it to `name`."""
        if self.route is None:
            return (), sh("cp -- {} {}", path, name)
        upload = f"hadoctor-{os.path.basename(name)}"
        receive = self.route.typed(sh("umask 077; cat > {}", upload), as_root=False)
        # Unlike mv, cp keeps the owner, mode and SELinux label of the file that it overwrites.
        take = sh("cp {0} {1} && rm {0}", upload, name)
        return (self._with_login(sh("{} < {}", receive, path)),), take

    def _with_login(self, command: Command) -> Command:
        """Under sudo, hadoctor has used root's ssh, unless the user has logged in to an account."""
        has_account = self.route and self.route.account
        return sh("sudo {}", command) if sudo_account() and not has_account else command


def combined_steps(
    steps: Mapping[str, ApplySteps], parts: Mapping[str, ForecastPart]
) -> ApplySteps:
    """Returns the steps for both programs; none if a part of the change is rejected or not predicted.

    Pacemaker comes first, because its prediction is for the present nodes, and because a new node needs its
    fence device before it joins."""
    programs = [program for program in (PACEMAKER, COROSYNC) if program in parts]
    if any(parts[program].outcome > PlanOutcome.DISRUPTIVE for program in programs):
        return ApplySteps()
    ordered = [steps[program] for program in programs if program in steps]
    if ordered[1:] and _is_refusal(ordered[0]) and _has_commands(ordered[1]):
        later = Instruction("Make that change first, and then run plan again for corosync.conf.")
        return ApplySteps((*ordered[0].steps, later))
    return ApplySteps(
        tuple(step for part in ordered for step in part.steps),
        tuple(step for part in reversed(ordered) for step in part.way_back),
    )


def no_commands(subject: str, why: str) -> ApplySteps:
    return ApplySteps((Instruction(f"hadoctor prints no commands for {subject}, because {why}."),))


def _is_refusal(part: ApplySteps) -> bool:
    return bool(part.steps) and not _has_commands(part)


def _has_commands(part: ApplySteps) -> bool:
    return any(step.commands for step in part.steps)


def time_stamp() -> str:
    """Returns a name for the backups of one plan."""
    return time.strftime("%Y%m%d-%H%M%S")


def is_plain_file(source: Source) -> bool:
    """Returns whether a text is a whole file on disk, and not piped, restored or taken out of another."""
    if source.file is not source or not os.path.isfile(source.name):
        return False
    with open(source.name, "rb") as file:
        return file.read() == source.data
