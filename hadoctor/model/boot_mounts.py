"""The file systems that the host mounts at boot, from fstab(5) as systemd reads it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

FSTAB = "/etc/fstab"
# These patterns are compiled on demand: every check imports this module, but few use it.
_OCTAL_ESCAPE = r"\\([0-7]{3})"
_HEX_ESCAPE = r"\\x([0-9a-fA-F]{2})"
_DEVICE_TAG = r"(?i)(?:-(?=[UL] ))?(UUID|LABEL|PARTUUID|PARTLABEL|U|L)[= ][\"']?([^\"']+)[\"']?"
"""Matches a device that is given by a tag: `UUID=…` as in fstab, or `-U …` and `-L …` as for mount(8)."""
_DISK_SYMLINK = r"/dev/disk/by-(uuid|label|partuuid|partlabel)/(.+)"
_LVM_MAPPER_PATH = r"/dev/mapper/((?:[^-]|--)+)-((?:[^-]|--)+)"
"""Matches /dev/mapper/GROUP-VOLUME. Hyphens within the two names are doubled."""


class BootMount(NamedTuple):
    """A line of fstab or a systemd unit that is mounted at boot."""

    directory: str
    device: str = ""
    """The device as written in fstab; empty for a unit, because only its name is known."""
    kind: str = ""
    """The type of the file system."""
    options: tuple[str, ...] = ()
    """The mount options without a value. The others are left out, as a value may be a password."""
    line: int = 0
    """The line in fstab; 0 for a unit."""
    unit: str = ""
    """The name of the mount unit, such as srv-data.mount; empty for a line of fstab."""

    @property
    def is_required(self) -> bool:
        """Returns whether systemd ends the boot in emergency mode if this cannot be mounted."""
        return {"nofail", "_netdev", "x-systemd.automount"}.isdisjoint(self.options)

    @property
    def device_path(self) -> str:
        """Returns the path of the block device; empty if there is none, or its name needs escapes."""
        if tag := re.fullmatch(_DEVICE_TAG, self.device):
            is_plain = re.fullmatch(r"[\w.-]+", tag[2], re.ASCII)
            return f"/dev/disk/by-{tag[1].lower()}/{tag[2]}" if is_plain else ""
        return self.device if self.device.startswith("/dev/") and self.directory != "/" else ""

    @property
    def text(self) -> str:
        if self.unit:
            return self.unit
        return " ".join((self.device, self.directory, self.kind, ",".join(self.options)))


def read_fstab(text: str) -> Iterator[BootMount]:
    """Yields the lines of an fstab that are mounted at boot. If a line has both `auto` and `noauto`,
    systemd uses the last."""
    for number, line in enumerate(text.split("\n"), 1):
        # The fields are the device, the directory, the type and the options.
        words = line.split()
        if len(words) < 3 or words[0].startswith("#") or words[2] == "swap":
            continue
        options = words[3].split(",") if len(words) > 3 else ["defaults"]
        auto_options = [word for word in options if word in ("auto", "noauto")]
        if auto_options[-1:] != ["noauto"]:
            flags = tuple(word for word in options if "=" not in word)
            yield BootMount(
                _unescape_octal(words[1]), _unescape_octal(words[0]), words[2], flags, number
            )


def mount_of_unit(unit: str) -> BootMount:
    """Returns the mount of a unit. The directory follows from its name: see systemd.mount(5) and
    systemd-escape(1)."""
    path = unit.rpartition(".")[0].replace("-", "/")
    return BootMount(
        "/" + re.sub(_HEX_ESCAPE, lambda match: chr(int(match[1], 16)), path), unit=unit
    )


def add_noauto(text: str, line: int) -> str:
    """Returns the fstab with `noauto` added to a line. It comes after all other options, so that it applies
    for both mount(8) and systemd."""
    lines = text.split("\n")
    # Group 1 has the first three fields. Group 2 has the options with the blanks before them, if any.
    fields = re.match(r"(\s*\S+\s+\S+\s+\S+)((\s+)(\S+))?", lines[line - 1])
    if fields is None:
        return text
    line_end = lines[line - 1][fields.end() :]
    options = f"{fields[2] or ' defaults'},noauto"
    lines[line - 1] = f"{fields[1]}{options}{line_end}"
    return "\n".join(lines)


def is_same_directory(path: str, other_path: str) -> bool:
    return bool(path) and (path.rstrip("/") or "/") == (other_path.rstrip("/") or "/")


def is_same_device(device: str, other_device: str) -> bool:
    """Returns whether two names refer to the same device. False if only the host can tell."""
    return bool(device) and _normalize_device(device) == _normalize_device(other_device)


def device_path(device: str) -> str:
    """Returns the path of a device, or of udev's link to it if a tag such as `UUID=` names it."""
    tag = re.fullmatch(_DEVICE_TAG, device)
    return f"/dev/disk/by-{_normalize_device(device)[0]}/{tag[2]}" if tag else device


def _normalize_device(text: str) -> tuple[str, str]:
    """Returns a device name in normal form: its kind (uuid, label, partuuid, partlabel or path), and the
    name."""
    tag = re.fullmatch(_DEVICE_TAG, text)
    if tag:
        kind = {"u": "uuid", "l": "label"}.get(tag[1].lower(), tag[1].lower())
        return kind, tag[2].lower() if "uuid" in kind else tag[2]
    symlink = re.fullmatch(_DISK_SYMLINK, text)
    if symlink:
        name = re.sub(_HEX_ESCAPE, lambda match: chr(int(match[1], 16)), symlink[2])
        return symlink[1], name.lower() if "uuid" in symlink[1] else name
    mapped = re.fullmatch(_LVM_MAPPER_PATH, text)
    if mapped:
        group, volume = (part.replace("--", "-") for part in mapped.groups())
        return "path", f"/dev/{group}/{volume}"
    return "path", text


def _unescape_octal(word: str) -> str:
    return re.sub(_OCTAL_ESCAPE, lambda match: chr(int(match[1], 8)), word)
