"""Parses the denials of SELinux, and finds those that made an action fail. This module also runs under
Python 3.6.

The kernel reports a denial as an AVC message: in audit.log if auditd runs, and otherwise in the journal.
setroubleshoot repeats it as a sentence some seconds later."""

from __future__ import annotations

import re
import time
from calendar import timegm
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.facts.logs.failed_actions import FailedAction, LoggedLine, LogRecords
from hadoctor.facts.logs.records import LINE_MAX, Record
from hadoctor.facts.logs.timestamps import QUARTER_HOUR, line_time

AUDIT_LOG = "/var/log/audit/audit.log"
DENIAL_CLUES = {"avc: ": 0, "selinux is preventing": 0}
"""The texts by which a log is searched for denials, each without lines of context."""
MAX_DENIALS = 500
"""How many denials are read from the end of an audit log."""
AUDIT_RECORD = (
    r"(?:node=(?P<host>\S{1,253}) )?"
    r"type=[\w\[\]]{1,40} (?:msg=)?audit\((?P<stamp>[^()]{1,60}):\d+\) ?:"
)
"""Matches the start of a record in audit.log, in the output of ausearch, or in the kernel's log."""
_AVC = re.compile(r"avc: +denied +\{ ?([\w ]{1,300}?) ?\} +for .*")
_FIELD = re.compile(r"(\w+)=(?:\"([^\"]*)\"|([^\s']+))")
_SENTENCE = re.compile(
    r"SELinux is preventing (?P<program>\S+) from (?:using the )?'?(?P<access>\w[\w, ]{0,200}?)'? "
    r"(?:access(?:es)? on (?:the |an? )?(?P<kind>\w+)(?: (?:port (?P<port>\d+)|labeled (?P<label>\w+)"
    r"|(?P<name>[^\s#]*[^\s#.])))?|capabilit(?:y|ies))"
)
_SENTENCE_DELAY = 20.0
"""The seconds that setroubleshoot may need to report a denial."""
_CLUSTER_DOMAIN = re.compile(r"(?:cluster|corosync|pacemaker|fenced|sbd|dlm_controld|drbd)\w*_t")
_AGENT_DOMAINS = ("cluster_t", "pacemaker_t")
"""The domains in which Pacemaker runs its agents."""
_SHARED_DOMAINS = ("httpd_t", "init_t")
"""Domains in which several unrelated programs run."""
_HELPERS = {
    "filesystem": ("mount",),
    "ipaddr": ("ifconfig",),
    "nfsserver": ("nfsd", "rpcd"),
    "nfs": ("rpcd",),
    "exportfs": ("nfsd",),
    "virtualdomain": ("virt", "svirt", "qemu"),
}
"""The programs and domains that work for an agent or a unit, and are not named like it."""
_REFUSED = re.compile(r"(?i)permission|not permitted|denied|err(?:no|or|code):? 13\b")


class Denial(NamedTuple):
    """An access that SELinux has refused. What its message does not state is empty."""

    message: str
    program: str
    domain: str
    """The type of the process, such as `haproxy_t`."""
    access: tuple[str, ...]
    """The permissions, such as `name_bind` or `write`."""
    object_class: str
    """Such as `tcp_socket` or `dir`."""
    name: str
    """The path of a file, or only its last part."""
    port: str
    label: str
    """The type of the file, port or other object."""
    is_permissive: bool = False
    """Whether SELinux only logged the access, and blocked nothing."""

    @property
    def concerns_cluster(self) -> bool:
        """Returns whether the process is a daemon, agent or tool of the cluster, or answers one."""
        if self.object_class == "dbus" and self.label in _AGENT_DOMAINS:
            return True
        if self.domain:
            return bool(_CLUSTER_DOMAIN.fullmatch(self.domain))
        return self.program.startswith(("corosync", "pacemaker", "fence_", "sbd", "dlm_", "drbd"))


def parse_denial(line: str) -> Denial | None:
    """Returns the denial that a line reports, in any of its formats; None if it reports none."""
    avc = _AVC.search(line[:LINE_MAX])
    if avc:
        fields = {name: quoted or bare for name, quoted, bare in _FIELD.findall(avc[0])[::-1]}
        domain, label = (
            "".join(fields.get(name, "").split(":")[2:3]) for name in ("scontext", "tcontext")
        )
        # D-Bus has other addresses in these fields.
        port = fields.get("src") or fields.get("dest", "")
        return Denial(
            " ".join(avc[0].split()),
            # systemd puts the name of a program in parentheses until it has executed it.
            _decoded(avc[0], "comm", fields).strip("()"),
            domain,
            tuple(avc[1].split()),
            fields.get("tclass", ""),
            _decoded(avc[0], "path", fields) or _decoded(avc[0], "name", fields),
            port if port.isdecimal() else "",
            label,
            fields.get("permissive") == "1",
        )
    sentence = _SENTENCE.search(line[:LINE_MAX])
    if not sentence:
        return None
    return Denial(
        sentence[0],
        sentence["program"].rpartition("/")[2],
        "",
        tuple(re.findall(r"\w+", sentence["access"])),
        sentence["kind"] or "capability",
        sentence["name"] or "",
        sentence["port"] or "",
        sentence["label"] or "",
    )


def _decoded(message: str, name: str, fields: dict[str, str]) -> str:
    """Returns a field of a message. The kernel writes it in hexadecimal if it has a blank or a quote."""
    encoded = re.search(rf" {name}=((?:[2-7][\dA-F]){{4,}}) ", message)
    return bytes.fromhex(encoded[1]).decode() if encoded else fields.get(name, "")


def audit_records(text: str, now: float, zone: int | None) -> list[Record]:
    """Returns the last denials in an audit log or in the output of ausearch, as lines of the program `audit`.
    Its other records can quote whole commands, and are left out. See `line_time` for `now` and `zone`."""
    records = []
    for line in [line for line in text.split("\n") if "avc: " in line][-MAX_DENIALS:]:
        head, avc = re.search(AUDIT_RECORD, line[:LINE_MAX]), _AVC.search(line[:LINE_MAX])
        if avc:
            when = _audit_time(head["stamp"], now, zone) if head else 0.0
            # In the enriched format, names for the numbers follow this separator.
            message = avc[0].partition("\x1d")[0].strip()
            host = head["host"] or "" if head else ""
            records.append(Record(when, f"audit: {message}", "audit", host=host))
    return records


def _audit_time(stamp: str, now: float, zone: int | None) -> float:
    """Returns the time of a record; 0 if it cannot be read. `ausearch -i` prints the local time, with the
    date in the form of the locale."""
    if re.fullmatch(r"\d{9,10}\.\d+", stamp):
        return float(stamp)
    date = re.fullmatch(r"(\d+)([-/.])(\d\d)\2(\d+) (\S+)", stamp)
    if not date:
        return 0.0
    first, separator, second, third, clock = date.groups()
    if len(first) == 4:
        year, month, day = first, second, third
    elif separator == "/" and int(first[:4]) <= 12:
        year, month, day = third, first, second
    else:
        year, month, day = third, second, first
    return line_time(f"20{year[-2:]}-{month}-{day}T{clock} ", now, zone)


def service_names(action: FailedAction) -> set[str]:
    """Returns how the names of the programs and domains begin that work for the resource of an action."""
    given = (*action.processes, action.unit, action.agent.rpartition(":")[2])
    names = {_first_word(name) for name in given}
    names.update(*(_HELPERS.get(name, ()) for name in list(names)))
    return {name for name in names if len(name) > 2}


def _first_word(name: str) -> str:
    return re.split(r"[^a-z]", name.rpartition("/")[2].lower())[0]


def is_denial_of(denial: Denial, names: Iterable[str]) -> bool:
    """Returns whether the program or the domain of a denial has one of these `service_names`."""
    domain = "" if denial.domain in _SHARED_DOMAINS else denial.domain
    return any(own.lower().startswith(tuple(names)) for own in (denial.program, domain) if own)


def blocking_denials(
    action: FailedAction,
    log: LogRecords,
    period: tuple[float, float],
    unit_records: Sequence[Record],
    errors: Sequence[LoggedLine],
) -> list[LoggedLine]:
    """Returns the denials in `log` that hit the service or the agent of an action within `period`. Those of
    ports and files come first, as programs go on after most others.

    `unit_records` name further programs of the service. `errors` are what the service itself has logged."""
    programs = {_first_word(record.program) for record in unit_records} - {"systemd", "", "sh"}
    names = service_names(action) | programs
    resource_words = set(re.findall(r"[a-z]{3,}", action.resource.lower()))
    parsed = ((parse_denial(record.line), record) for record in log.records)
    denials = [(denial, record) for denial, record in parsed if denial]
    # setroubleshoot's sentence does not say whether the access was blocked.
    reported = {(denial.program, denial.access) for denial, _ in denials if denial.domain}
    # A service that has logged a different reason is believed, unless the times agree exactly.
    allows_other_zone = not errors or any(_REFUSED.search(line.text) for line in errors)
    chosen = []
    for denial, record in denials:
        is_own = (
            is_denial_of(denial, names)
            or denial.program in resource_words
            or (denial.object_class == "dbus" and denial.concerns_cluster)
            or (denial.domain in _AGENT_DOMAINS and not denial.program.startswith("corosync"))
        )
        is_repeated = not denial.domain and (denial.program, denial.access) in reported
        if not is_own or denial.is_permissive or is_repeated or not record.time:
            continue
        when = record.time
        if not action.is_zone_known and record.program == "audit" and allows_other_zone:
            when = _in_zone_of(when, period[0])
        if period[0] <= when <= period[1] + (0 if denial.domain else _SENTENCE_DELAY):
            rank = not denial.port, not denial.name
            chosen.append((rank, LoggedLine(denial.message, log.origin, min(when, period[1]))))
    return [line for _, line in sorted(chosen, key=lambda pair: pair[0])]


def _in_zone_of(when: float, began: float) -> float:
    """Returns the time of an audit record as a log would state it whose year and zone are unknown, and in
    which an action began at `began`. Zones are multiples of a quarter hour, up to 14 hours from UTC."""
    same_year = timegm((time.gmtime(began).tm_year, *time.gmtime(when)[1:6])) + when % 1
    zone = (same_year - began) // QUARTER_HOUR * QUARTER_HOUR
    return same_year - zone if abs(zone) <= 14 * 3600 else when
