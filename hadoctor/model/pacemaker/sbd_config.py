"""The settings of SBD in /etc/sysconfig/sbd or /etc/default/sbd, as its service reads them.

systemd reads the file as the environment of sbd and of Pacemaker: lines NAME=value, with or without
quotes, of which the last one applies. Defaults are those of sbd(8)."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.source import Source, Span

DEFAULT_WATCHDOG_TIMEOUT = 5_000
"""The default of SBD_WATCHDOG_TIMEOUT in milliseconds."""
_SBD_ASSIGNMENT = rb"(?m)^[ \t]*(SBD_[A-Z_]+)[ \t]*=([^\r\n]*)"
_QUOTED = r"""(?s)(["'])(.*)\1"""
_SBD_GETOPT = "czC:DPRTWZhvw:d:n:p:1:2:3:4:5:t:I:F:S:s:r:"
"""The options of sbd 1.5.2, for getopt(3)."""
NO_WATCHDOG = "/dev/null"
"""The value of SBD_WATCHDOG_DEV that disables the watchdog."""


class SbdVariable(NamedTuple):
    """An assignment in the configuration file of SBD."""

    name: str
    value: str
    at: Span
    """The span of the value without its quotes, or of the whole line if the value is empty."""


class Sbd(NamedTuple):
    """The configuration file of SBD, with its variables by name."""

    source: Source
    variables: dict[str, SbdVariable]

    def get(self, name: str) -> SbdVariable | None:
        """Returns a variable; None if it is not set or empty."""
        variable = self.variables.get(name)
        return variable if variable is not None and variable.value else None

    @property
    def devices(self) -> tuple[str, ...]:
        """Returns the disks in SBD_OPTS, or else those in SBD_DEVICE. Without disks, SBD uses only the
        watchdog."""
        variable = self.get("SBD_DEVICE")
        names = variable.value.split(";") if variable is not None else ()
        from_options = (value for name, value in self._options if name == "-d")
        return tuple(from_options) or tuple(name.strip() for name in names if name.strip())

    @property
    def _options(self) -> list[tuple[str, str]]:
        """Returns the command-line options in SBD_OPTS; an empty list if one of them is invalid."""
        from getopt import GetoptError, getopt

        variable = self.get("SBD_OPTS")
        try:
            return getopt(variable.value.split() if variable is not None else [], _SBD_GETOPT)[0]
        except GetoptError:
            return []

    def start_delay(self, msgwait: int | None) -> int | None:
        """Returns how many seconds sbd waits before it starts, according to SBD_DELAY_START.

        The variable is a time or a boolean. If it is true, sbd waits for `msgwait`, or without disks for
        twice the watchdog timeout. `msgwait` is the msgwait timeout of the first disk, or None if that is
        unknown."""

        variable = self.get("SBD_DELAY_START")
        if variable is None:
            return 0
        if values.boolean(variable.value) is not True:
            return (values.milliseconds(variable.value) or 0) // 1000
        return msgwait if self.devices else 2 * self.watchdog_timeout // 1000

    def slot(self, hostname: str) -> str:
        """Returns the name of the slot in which this host reads its messages on the disks: the value of
        `-n` in SBD_OPTS, or else the host name."""
        names = [value for name, value in self._options if name == "-n"]
        return names[-1] if names else hostname.lower()

    @property
    def clean_start(self) -> bool:
        """Returns whether sbd refuses to start if there is an unread message for its node. That is set by
        `-S` above 0 in SBD_OPTS, or else by SBD_STARTMODE=clean."""
        modes = [value for name, value in self._options if name == "-S"]
        if modes:
            return modes[-1].isdecimal() and int(modes[-1]) > 0
        variable = self.get("SBD_STARTMODE")
        return variable is not None and variable.value == "clean"

    @property
    def watchdog_timeout(self) -> int:
        """Returns the milliseconds after which the watchdog resets a node. With disks, the time in their
        headers applies instead."""

        variable = self.get("SBD_WATCHDOG_TIMEOUT")
        milliseconds = values.milliseconds(variable.value) if variable is not None else None
        return milliseconds or DEFAULT_WATCHDOG_TIMEOUT


def read_sbd_config(source: Source) -> Sbd:
    """Reads the assignments to variables that begin with `SBD_`."""
    variables: dict[str, SbdVariable] = {}
    for match in re.finditer(_SBD_ASSIGNMENT, source.data):
        name, text = match[1].decode(), match[2].decode("latin-1")
        start = match.end(2) - len(text.lstrip(" \t"))
        text = text.strip(" \t")
        end = start + len(text)
        quoted = re.fullmatch(_QUOTED, text)
        if quoted:
            start, end, text = start + 1, end - 1, quoted[2]
        at = source.span(start, end) if text else source.span(match.start(1), match.end(2))
        variables[name] = SbdVariable(name, text, at)
    return Sbd(source, variables)
