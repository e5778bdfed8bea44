"""The file systems that the host mounts at boot, from fstab(5) as systemd reads it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

FSTAB = "/etc/fstab"
_OCTAL = re.compile(r"\\([0-7]{3})")
_HEX = re.compile(r"\\x([0-9a-fA-F]{2})")
_TAG = re.compile(
    r"(?i)(?:-(?=[UL] ))?(UUID|LABEL|PARTUUID|PARTLABEL|U|L)[= ][\"']?([^\"']+)[\"']?"
)
_BY = re.compile(r"/dev/disk/by-(uuid|label|partuuid|partlabel)/(.+)")
_MAPPED = re.compile(r"/dev/mapper/((?:[^-]|--)+)-((?:[^-]|--)+)")


class BootMount(NamedTuple):
    """A line of fstab or a systemd unit that is mounted at boot."""

    directory: str
    device: str = ""
    """As in the file; empty for a unit, of which only the name is known."""
    kind: str = ""
    """The type of the file system."""
    options: tuple[str, ...] = ()
    """Only options without a value, as a value may be a password."""
    line: int = 0
    """The line in fstab; 0 for a unit."""
    unit: str = ""
    """For example srv-data.mount."""

    @property
    def text(self) -> str:
        if self.unit:
            return self.unit
        return " ".join((self.device, self.directory, self.kind, ",".join(self.options)))


def read(text: str) -> Iterator[BootMount]:
    """The lines that are mounted at boot. systemd uses the last one of `auto` and `noauto`."""
    for number, line in enumerate(text.split("\n"), 1):
        words = line.split()
        if len(words) < 3 or words[0].startswith("#") or words[2] == "swap":
            continue
        options = words[3].split(",") if len(words) > 3 else ["defaults"]
        starts = [word for word in options if word in ("auto", "noauto")]
        if starts[-1:] != ["noauto"]:
            plain = tuple(word for word in options if "=" not in word)
            yield BootMount(_unquoted(words[1]), _unquoted(words[0]), words[2], plain, number)


def of_unit(unit: str) -> BootMount:
    """The directory of a unit, from its name: systemd.mount(5), systemd-escape(1)."""
    path = unit.rpartition(".")[0].replace("-", "/")
    return BootMount("/" + _HEX.sub(lambda m: chr(int(m[1], 16)), path), unit=unit)


def without(text: str, line: int) -> str:
    """The text with `noauto` added to a line. After all other options, it applies for mount(8) and
    systemd."""
    lines = text.split("\n")
    fields = re.match(r"(\s*\S+\s+\S+\s+\S+)((\s+)(\S+))?", lines[line - 1])
    if fields is None:
        return text
    rest = lines[line - 1][fields.end() :]
    options = f"{fields[2] or ' defaults'},noauto"
    lines[line - 1] = f"{fields[1]}{options}{rest}"
    return "\n".join(lines)


def same_directory(one: str, other: str) -> bool:
    return bool(one) and (one.rstrip("/") or "/") == (other.rstrip("/") or "/")


def same_device(one: str, other: str) -> bool:
    """Whether two names refer to the same device. False if only the host can tell."""
    return bool(one) and _device(one) == _device(other)


def _device(text: str) -> tuple[str, str]:
    """The kind of a device name, and the name."""
    tag = _TAG.fullmatch(text)
    if tag:
        kind = {"u": "uuid", "l": "label"}.get(tag[1].lower(), tag[1].lower())
        return kind, tag[2].lower() if "uuid" in kind else tag[2]
    by = _BY.fullmatch(text)
    if by:
        name = _HEX.sub(lambda m: chr(int(m[1], 16)), by[2])
        return by[1], name.lower() if "uuid" in by[1] else name
    mapped = _MAPPED.fullmatch(text)
    if mapped:
        group, volume = (part.replace("--", "-") for part in mapped.groups())
        return "path", f"/dev/{group}/{volume}"
    return "path", text


def _unquoted(word: str) -> str:
    return _OCTAL.sub(lambda m: chr(int(m[1], 8)), word)
