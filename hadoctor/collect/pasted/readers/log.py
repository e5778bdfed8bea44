"""Log lines: syslog, the formats of journalctl, pacemaker.log, corosync.log and dmesg, also without
their time or host. Each line goes to its host, in a form that `facts/logs/records.py` reads."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Mapping

from hadoctor.collect.pasted.part import Answers, Part, Reader
from hadoctor.facts.logs.catalogue import HERE, causes, clues, kinds
from hadoctor.facts.logs.events import NodeLog, complaints, events
from hadoctor.facts.logs.records import Record, in_json, in_text, known_host
from hadoctor.facts.node.log import Log

ORIGIN = "the pasted log"
_PROGRAMS = (
    "corosync|pacemaker|crmd|pengine|stonith|lrmd|cib|attrd|sbd|pmxcfs|pve-ha-|watchdog-mux|fence_"
    "|dlm_controld|kernel"
)
_AGENT = r"[\w.-]{1,40}\([\w.:-]{1,200}\)"
_CLOCK = r"\d\d:\d\d:\d\d"
_TIME = (
    rf"(?:[A-Z][a-z]{{2}} )?(?P<day>2\d{{3}}[-/]\d\d[-/]\d\d)[T _](?P<clock>{_CLOCK})[.,\d]{{0,10}}"
    r"(?:Z| ?[+-]\d\d:?\d\d| [A-Z]{3,4}(?= ))?"
    rf"|(?P<month>[A-Za-zä-ü]{{3,5}}|\d\d?月)\.? {{1,2}}(?P<date>\d\d? {_CLOCK})(?:\.\d{{1,9}})?"
    r"|(?P<unix>\d{10})\.\d{6}"
    rf"|\[ {{0,8}}\d{{1,9}}\.\d{{6}}\]|\[\w{{3}} \w{{3}} [ \d]\d {_CLOCK} \d{{4}}\]"
)
_HOST = r"(?P<host>\w[\w.-]{0,252})"
_PID = r"\[\d{1,10}\]"
_LINE = re.compile(
    # grep and editors put the name of the file, or the number of the line, in front.
    r"(?:[\w./-]{1,80}(?:log|messages)[\w.-]{0,20}:)?(?:\d{1,8}(?::|\s{1,8}))?"
    rf"(?:{_TIME})\s+(?P<rest>)"
    # Corosync's own log, and Pacemaker's up to 1.1, have the process ID before the host.
    rf"(?:(?:{_PID} )?(?!(?:corosync|kernel)\s){_HOST}\s+(?=(?:{_PROGRAMS})|[^\s:]{{1,250}}: ))?"
)
_UNTIMED = re.compile(
    rf"(?:{_PID} )?{_HOST} +(?=(?:{_PROGRAMS})[\w-]{{0,20}}(?::| +\w+ +\[)|[^\s:]{{1,250}}{_PID}: )"
)
_FOREIGN = re.compile(
    rf"(?=.{{0,60}}{_CLOCK}).{{1,160}}?[\s,|]"
    rf"(?=(?:(?:{_PROGRAMS})[\w-]{{0,20}}|{_AGENT}){_PID}:)"
)
"""What a site's own template for syslog puts before the program. Its fields may be anything."""
_BARE = (
    r"(?:\w{3,7} +)?\[(?:TOTEM|KNET|MAIN|QUORUM|VOTEQ|SERV|CMAP|CPG|CFG|QB|WD) {0,4}\] "
    rf"|(?:(?:{_PROGRAMS})[\w-]{{0,20}} {{0,12}}(?:{_PID})?|(?:systemd|{_AGENT}){_PID}):\s"
    rf"|(?:{_PROGRAMS})[\w-]{{0,20}} {{1,20}}(?:{_PID} \(|\[[A-Z])|{_AGENT}:\s"
    r"|(?:\(\w{1,60}(?:@[\w.:]{1,60})?\)\s{1,20})?(?:emerg|crit|error|warning|notice): "
    r"|\[(?:main|dcdb|confdb|database|quorum|status)\] (?:crit|notice): "
    r"|ocf-exit-reason:|(?:corosync|pacemaker|sbd)\.service: "
    # What pcs and crm_resource say about an agent.
    r"|(?:Error|Warning): Agent '|Operation \S{1,40} for \S{1,200} \(\S{1,200}\) returned [1-9]"
)
_JSON = r'\{ ?"(?:_|MESSAGE|SYSLOG_|PRIORITY|CODE_)'
_MARK = (
    r"-- (?:Boot|Reboot|Logs begin|Journal begins|No entries|Subject:|Unit |Defined-By|Support:)|░░"
)
_FORMS = (rf"{_LINE.pattern}\S", _UNTIMED.pattern, _BARE, _JSON, _MARK, _FOREIGN.pattern)
_FIRST = re.sub(r"\?P<\w+>", "?:", rf" {{0,12}}(?:{'|'.join(_FORMS)})")
_OURS = re.compile(
    rf"/?(?:{_PROGRAMS})|chronyd|audit|httpd|apache|nginx|rpc\.idmapd|{_AGENT}: "
    "|emerg:|crit:|error:|warning:|notice:|Error:|ERROR:|Warning: Agent '"
    r"|\S+: (?:Failure|State change failed): \("
    rf"|\S+: (?:(?:{_PROGRAMS})[\w-]*\.service: |Failed to start|Dependency failed)"
)
"""Other programs use some of the same words."""
_MONTHS = {"Mär": "Mar", "Mai": "May", "Okt": "Oct", "Dez": "Dec", "Ene": "Jan", "Abr": "Apr"}
_NO_TIME = "00"


def by_host(part: Part) -> Iterator[Answers]:
    """A line without a host belongs to that of the line before it, or to the prompt's."""
    logs: dict[str, list[str]] = {}
    host, stamp = "", _NO_TIME
    for line in filter(None, map(_from_json, map(str.strip, part.text.split("\n")))):
        if (found := _LINE.match(line)) and (stamp := _stamp(found)) == _NO_TIME:
            # The lines of dmesg begin with any words.
            line, found = line[found.start("rest") :], None
        if found := found or _UNTIMED.match(line):
            host, line = found["host"] or host, line[found.end() :]
        elif foreign := _FOREIGN.match(line):
            timed = re.search(_TIME, foreign[0])
            stamp, line = _stamp(timed) if timed else stamp, line[foreign.end() :]
        logs.setdefault(known_host(host), []).append(f"{stamp} - {line}\n")
    for name, lines in logs.items():
        yield Answers(name, log="".join(lines))


def pasted_log(text: str, now: float, node: str = "") -> Log:
    """The fact for all lines of one host. Times are as the lines have them, whatever their zone.
    `node`: the name by which findings call it."""
    wanted = {wording.clue: 0 for kind in causes().values() for wording in kind.wordings}
    every = _records(text, {**wanted, **clues()}, now)
    records = [one for one in every if not one.shared or _OURS.match(one.line)]
    found = tuple(events(ORIGIN, records, 0))
    end = max((record.time for record in records), default=0) or now
    log = Log(read=(ORIGIN,), now=end, events=found, running=False, pasted=True)
    said = (one._replace(values={**one.values, HERE: node}) for one in complaints(records, found))
    return log.summarized()._replace(complaints=tuple(said))


def logged(node: str, text: str, now: float) -> NodeLog:
    """People paste a selection, so it covers no time in which silence would mean anything."""
    wanted = {wording.clue: 0 for kind in kinds(history=True).values() for wording in kind.wordings}
    records = [one._replace(number=0) for one in _records(text, wanted, now)]
    found = (one for one in events(ORIGIN, records, 0, history=True) if one.time)
    return NodeLog(node, tuple(sorted(found, key=lambda one: one.time)))


def _records(text: str, wanted: Mapping[str, int], now: float) -> list[Record]:
    return [
        one if one.shared else one._replace(line=one.line.partition(" - ")[2])
        for one in in_text(text, wanted, now, 0)
    ]


def _stamp(found: re.Match[str]) -> str:
    if found["month"]:
        month = found["month"][:3].title()
        return f"{_MONTHS.get(month, month)} {found['date']}"
    if found["unix"]:
        return time.strftime("%Y-%m-%dT%H:%M:%S+0000", time.gmtime(int(found["unix"])))
    return f"{found['day'].replace('/', '-')}T{found['clock']}+0000" if found["day"] else _NO_TIME


def _from_json(line: str) -> str:
    for one in in_json(line) if line.startswith("{") else ():
        host = re.search(r'"_HOSTNAME" ?: ?"([\w.-]{1,253})"', line)
        return f"{one.time:.6f} {host[1] if host else ''} {one.line}"
    return line


_COMMANDS = r"journalctl\b|dmesg\b|(?:cat|tail|less|z?e?grep) .{0,200}(?:/var/log/|\.log\b)"
LOG_READERS = (Reader("log lines", _FIRST, "-- ", by_host, _COMMANDS),)


# What pcs, crm, cibadmin, drbdadm and pvecm say when they fail. These lines are read like those of a log.
#
# Other readers know some of them better, and come first by their names.

_ERROR = (
    r"(?:Error|(?:TASK )?ERROR): \S|Call cib_\w{1,20} failed|command '[^']{1,300}' failed: "
    r"|[\w.-]{1,200}: (?:Failure|State change failed): \(-?\d"
)
TOOL_ERRORS_READERS = (Reader("error messages", _ERROR, r"(?!)", by_host),)
