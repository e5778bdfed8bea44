"""Says which mode a command or a task gives the cluster's key.

Only a step that certainly means the key can expose it. One that may mean it can protect it."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence

from hadoctor.facts.host_setup import KeyStep
from hadoctor.source import Span

MODULES = ("copy", "template", "get_url", "file")
_FOLDER = "/etc/corosync"
_KEY = f"{_FOLDER}/authkey"
_MAY_BE_KEY = r"(?<!pacemaker/)authkey|corosync/\*$|(?:\$\{?\w+\}?|\}\})$"
_PRIVATE = 0o400


def in_command(program: str, words: Sequence[str], folder: str, at: Span) -> Iterator[KeyStep]:
    """Yields the steps of a command that runs in `folder`."""
    operands = [word for word in words if not word.startswith("-")]
    if len(operands) < 2:
        return
    if program == "chmod":
        for name in operands[1:]:
            path = os.path.normpath(os.path.join(folder, name))
            has_key = path == f"{_FOLDER}/*" or (path == _FOLDER and "-R" in words)
            yield from _setting(_KEY if has_key else path, operands[0], at)
    elif program == "install":
        target = _target(*operands[-2:])
        if mode := re.search(r"(?:^| )(?:-[A-Za-z]*m ?|--mode[= ])(\S+)", " ".join(words)):
            yield from _setting(target, mode[1], at)
        elif target.endswith(_KEY):
            yield KeyStep(at, None)
    elif program == "cp" and _target(*operands[-2:]).endswith(_KEY):
        # A copy gets the mode of its source, and Git does not keep that of a file beside the script.
        beside = os.path.join(os.path.dirname(at.source.name), operands[-2])
        is_stored = not os.path.isabs(operands[-2]) and os.path.isfile(beside)
        if is_stored and os.stat(beside).st_mode & 0o004:
            yield KeyStep(at, None)


def creates_key(program: str, words: Sequence[str]) -> bool:
    """Returns whether a command writes a new key, which only root can read."""
    is_setup = program in ("pcs", "crm") and re.search("cluster (?:setup|init)", " ".join(words))
    return program == "corosync-keygen" or bool(is_setup)


def in_task(
    module: str, values: Mapping[str, str], at: Span, *, is_mode_a_number: bool
) -> Iterator[KeyStep]:
    if module not in MODULES or values.get("state") in ("absent", "link"):
        return
    path = values.get("dest") or values.get("path") or values.get("name", "")
    name = "authkey" if values.get("recurse") in ("yes", "true") else values.get("src", "")
    target, mode = _target(name, path), values.get("mode", "")
    is_key = target.endswith(_KEY)
    # 256, 288, 384 and 416 are the right decimal numbers for 0400, 0440, 0600 and 0640.
    if is_key and is_mode_a_number and re.fullmatch(r"[1-9]\d{2}", mode):
        yield KeyStep(at, int(mode), is_decimal=bool(int(mode) & ~0o640))
    elif mode:
        yield from _setting(target, mode, at)
    elif is_key and module != "file":
        yield KeyStep(at, None)


def _target(source: str, destination: str) -> str:
    is_folder = destination.rstrip("/").endswith(_FOLDER)
    return os.path.join(destination, os.path.basename(source)) if is_folder else destination


def _setting(path: str, mode: str, at: Span) -> Iterator[KeyStep]:
    step = KeyStep(at, _mode_bits(mode))
    if path.endswith(_KEY) or (step.protects and re.search(_MAY_BE_KEY, path)):
        yield step


def _mode_bits(text: str) -> int:
    """Returns a mode. Of a symbolic one, only the rights of all users are worked out, and an unknown one
    is taken to be right."""
    if re.fullmatch(r"(?:0o)?[0-7]{3,5}", text):
        return int(text, 8)
    others = 0
    for who, operator, rights in re.findall(r"(?:^|,)([ugoa]*)([-+=])([rwxX]*)(?=,|$)", text):
        if who and not who.strip("ug"):
            continue
        # Without `who`, the usual umask keeps others from writing.
        bits = (0o4 if "r" in rights else 0) | (0o2 if who and "w" in rights else 0)
        others = {"+": others | bits, "-": others & ~bits, "=": bits}[operator]
    return _PRIVATE | others
