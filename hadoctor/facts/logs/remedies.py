"""Says what to do about a line that a program has logged, from that line alone. A line that does not say
what is wrong gets no advice."""

from __future__ import annotations

import posixpath
import re

from hadoctor.command import in_order, prefixed, sh
from hadoctor.facts.logs.denial_advice import advice_for_denial
from hadoctor.facts.logs.denials import parse_denial
from hadoctor.facts.logs.failed_actions import CRASHED, STOPPED

SYSTEM_ERRORS = {
    "Read-only file system": in_order(
        "find out why it is read-only", sh("dmesg"), sh("findmnt"), "then mount it writable"
    ),
    "No space left on device": in_order("free some disk space or inodes", sh("df -h"), sh("df -i")),
    "Disk quota exceeded": "free some disk space, or raise the quota",
    "Input/output error": in_order("check the disk and its paths", sh("dmesg")),
    "Too many open files": "raise the limit of open files, or find what keeps them open",
    "Cannot allocate memory": "free some memory, or raise the memory limit",
}
"""The errors of the kernel that have the same remedy whichever program logs them, with that remedy."""
_OTHER_WORDINGS = {
    "Read-only file system": r"\bEROFS\b",
    "No space left on device": (
        r"no space left|out of disk space|disk (?:is )?full|\bENOSPC\b"
        r"|\b(?:errno|errcode|error(?: number)?)[:=]? ?28\b(?!\.\d)"
    ),
    "Too many open files": r"\bEMFILE\b",
    "Cannot allocate memory": r"\bENOMEM\b",
}
_DISK_ACCESS = re.compile(
    r"(?i)(?<![\w:/])/\w|\b(?:p?read|p?writ|f?sync|flush|sector|superblock|disk|mount)"
)
_NO_DISK_ACCESS = re.compile(r"(?i)meta-?data|socket|\btty|/dev/pts|terminal|connect|semget|shmget")
"""Matches a line in which an error of disks has another meaning. Pacemaker's tools call any failure of an
agent an input/output error, and the kernel has no space left when its semaphores are used up."""
_PATH = r"(?<![\w:/.])/[\w.+@-][\w./+@-]{0,200}(?<!\.)"
_SETTINGS = (
    rf"(?P<path>{_PATH})(?::|\"? line )(?P<line>\d{{1,6}})\b",
    rf"line (?P<line>\d{{1,6}}) of (?P<path>{_PATH})",
)
_UNKNOWN_SETTING = re.compile(
    r"(?i)\b(?:unknown|unrecognized) (?:variable|directive|configuration parameter) ['\"]([\w.-]{1,100})"
)
_NETWORK_REMEDIES = {
    # A Unix socket has no port.
    r"(?i)^(?!.*(?:unix|\.sock\b)).*address (?:already|is) in use": (
        in_order(
            "find the process that uses the port",
            sh("ss -tlnp"),
            "a service that the cluster manages must be stopped and disabled in systemd",
        )
    ),
    r"(?i)cannot assign requested address": (
        in_order("check that the address is up before the service starts", sh("ip addr"))
    ),
    r"(?i)network is unreachable|no route to host": (
        in_order("check the route to that address, and the firewalls on the way", sh("ip route"))
    ),
    r"(?i)name or service not known|failure in name resolution|(?:not|n't|to) resolve (?:host|addr)": (
        in_order("check that the name resolves", sh("getent hosts NAME"))
    ),
}
_MISSING = re.compile(r"(?i)no such file|(?:does not|doesn't) exist|(?:errno|errcode):? 2\b")
_NOT_FOUND = re.compile(
    rf"(?i)(?:not|n't|to) find (?:\w+ +){{0,3}}\W?({_PATH})|({_PATH})\W? (?:is |was )?(?:not found|missing)"
)
"""These words also have other subjects, such as a command, so the path must be next to them."""
_DENIED = re.compile(r"(?i)permission denied|(?:errno|errcode):? 13\b")
_CREATES = re.compile(r"(?i)\b(?:bind|creat|writ|mkdir|touch)|\.(?:pid|sock|lock|log)\b")


def system_error_in(line: str) -> str:
    """Returns the key of SYSTEM_ERRORS that a line reports, in any wording; empty if there is none."""
    for error in SYSTEM_ERRORS:
        wording = _OTHER_WORDINGS.get(error)
        if error.lower() not in line.lower() and not (wording and re.search(wording, line, re.I)):
            continue
        if error == "Input/output error":
            is_meant = _DISK_ACCESS.search(line) and not _NO_DISK_ACCESS.search(line)
        else:
            is_meant = error != "No space left on device" or not re.search("semget|shmget", line)
        if is_meant:
            return error
    return ""


def advice_for_service_error(line: str, ending: str, node: str, usual: str = "") -> str:
    """Returns what to do about a line that was logged on a node; empty if the line does not say.

    `ending` is STOPPED or CRASHED if it is known how the service ended. `usual` is the advice that the
    catalogue of log messages has for this same line."""
    if ending == STOPPED:
        return "put a resource into maintenance before you stop or restart its service manually"
    if denial := parse_denial(line):
        return advice_for_denial(denial)
    place = f"on {node}, " if node else ""
    if error := system_error_in(line):
        return prefixed(place, SYSTEM_ERRORS[error])
    setting, remedy = named_setting(line), _remedy_on_host(line)
    if usual and not setting:
        return usual
    if remedy:
        return prefixed(place, remedy)
    if setting:
        where = f"line {setting['line']} of {setting['path']}"
        if any(re.search(rf"[\"']{re.escape(path)}", line) for path in _paths(line)):
            return f"{place}check the file that {where} refers to, or correct that line"
        return f"{place}correct {where}"
    if unknown := _UNKNOWN_SETTING.search(line):
        return f"{place}correct or remove '{unknown[1]}' in the service's configuration"
    if ending == CRASHED:
        return in_order(
            f"it is not known why the service died; to see more, {place}run",
            sh("journalctl -p warning -n 50"),
        )
    return ""


def named_setting(line: str) -> re.Match[str] | None:
    """Returns the place in a configuration that a line names, with the groups `path` and `line`."""
    matches = filter(None, (re.search(form, line) for form in _SETTINGS))
    return next(
        (match for match in matches if not match["path"].endswith((".c", ".cc", ".py"))), None
    )


def _paths(line: str) -> list[str]:
    """A program names the setting that it was applying, even if the fault is in the host."""
    setting = named_setting(line)
    return [path for path in re.findall(_PATH, line) if not setting or path != setting["path"]]


def missing_path(line: str) -> str:
    """Returns the path that a line reports as missing, if any. For a file to create, that is its folder."""
    if not _MISSING.search(line) and (named := _NOT_FOUND.search(line)):
        # MariaDB calls any file that it cannot open "not found", and then gives the real error.
        has_other_reason = _CREATES.search(named[0]) or _DENIED.search(line)
        return "" if has_other_reason else named[1] or named[2]
    paths = _paths(line) if _MISSING.search(line) else []
    return "".join(map(posixpath.dirname, paths[-1:]) if _CREATES.search(line) else paths[-1:])


def denied_path(line: str) -> str:
    """Returns the path to which a line reports denied access, if any."""
    return "".join(_paths(line)[-1:]) if _DENIED.search(line) else ""


def _remedy_on_host(line: str) -> str:
    """Returns the remedy for something that the host lacks according to a line."""
    if module := re.search(r"No module named '?([\w.]{1,100})", line):
        return f"install the Python module {module[1]} for the interpreter that the service uses"
    if program := re.search(r"(?<!\S)([\w./+-]{1,100}): command not found$", line):
        return f"install the program {program[1]}, or correct the path to it"
    if path := missing_path(line):
        if not _CREATES.search(line):
            return f"check why {path} is missing"
        if f"{path}/".startswith(("/run/", "/var/run/")):
            return (
                f"check that the directory {path} exists;"
                " /run is emptied at boot, so let tmpfiles.d create it"
            )
        return f"check that the directory {path} exists"
    if _DENIED.search(line):
        listing = sh("namei -l {}", path) if (path := denied_path(line)) else ""
        return in_order("look for SELinux or AppArmor denials, and check the permissions", listing)
    return next((text for words, text in _NETWORK_REMEDIES.items() if re.search(words, line)), "")
