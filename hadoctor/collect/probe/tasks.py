"""Work that is done on the node (`World.on_node`): its input must not travel, or the network would
distort its result. Also runs under Python 3.6.

A remote node's result is validated against the return type of the task.
"""

from __future__ import annotations

import contextlib
import os
import re
import socket
import time
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from typing import Any, NamedTuple

from hadoctor.collect.probe.file_history import difference, stored_cibs, touched
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.records import DAY, Record, having, in_json, in_text
from hadoctor.facts.logs.scan import JOURNAL, Scan, Scanner

# Whether anything has changed on a node since a moment. Also runs under Python 3.6.

_CLOCK_BOOTTIME = 7
"""From linux/time.h; Python has a name for it since 3.7."""


def changed_since(world: World, places: list[str], moment: float, aftermath: float) -> bool:
    """Returns whether the node has booted since, or a file in these folders has changed more than
    `aftermath` seconds later."""
    booted = time.time() - time.clock_gettime(_CLOCK_BOOTTIME)
    return booted > moment or any(one > moment + aftermath for one in _changes(places))


def monotonic_origin(world: World) -> float:
    """When the clock that systemd reports was zero, in seconds since the epoch."""
    return time.time() - time.monotonic()


def _changes(places: list[str]) -> Iterator[float]:
    for place in places:
        for folder, _, names in os.walk(place):
            for path in (folder, *(os.path.join(folder, name) for name in names)):
                with contextlib.suppress(OSError):
                    yield os.lstat(path).st_ctime


# Reads logs on the node, so that only the lines with a clue travel. Also runs under Python 3.6.

TAIL = 1024 * 1024
"""Maximum number of bytes to read from the end of a log file."""


class Excerpt(NamedTuple):
    records: tuple[Record, ...]
    zone: int
    """That of the node, in seconds east of UTC."""
    cut: bool = False
    """Whether a part of the period was not read because of the size of the log."""


def journal(
    world: World, since: int, until: int, matches: list[str], most: int, clues: dict[str, int]
) -> Excerpt | Unknown:
    """From the latest entries with any of the matches. `until`: 0 for now."""
    options = "-o json --output-fields=MESSAGE,SYSLOG_IDENTIFIER --no-pager -q"
    period = f"--since=@{since} --until=@{until}" if until else f"--since=@{since}"
    # Without -r, journalctl up to 252 prints the first entries of a period instead of the last.
    command = f"journalctl {options} -r -n {most} {period} {' + '.join(matches)}"
    ran = world.run(*command.split(), limit=15.0)
    if isinstance(ran, Unknown):
        return ran
    if not ran.ok:
        return Unknown(f"journalctl: {ran.err.strip() or ran.code}")
    every = list(in_json(ran.out))[::-1]
    found = tuple(every[number] for number in having(clues, [one.line for one in every]))
    return Excerpt(found, time.localtime(world.now()).tm_gmtoff, len(every) >= most)


def log_file(world: World, path: str, since: int, clues: dict[str, int]) -> Excerpt | Unknown:
    data, now = world.tail(path, TAIL), world.now()
    if isinstance(data, Unknown):
        return data
    every = in_text(data.decode("utf-8", "replace"), clues, now, None)
    found = tuple(one for one in every if not 0 < one.time < since)
    return Excerpt(found, time.localtime(now).tm_gmtoff, len(data) > TAIL - 4096)


# Reads all logs of a node for a period, with earlier boots and rotated files. It runs on the node,
# so that only the lines with a clue travel. Also runs under Python 3.6.

OLD_LOGS_LIMIT = 90.0
"""Seconds for one call of journalctl."""
PATIENCE = 10 * OLD_LOGS_LIMIT
"""Seconds for the whole task."""
_FILES = (
    "pacemaker/pacemaker.log pacemaker.log cluster/corosync.log corosync/corosync.log"
    " messages syslog daemon.log kern.log auth.log secure"
).split()
_NAMED = re.compile(rb"(?m)^[ \t]*(?:logfile:[ \t]*|PCMK_logfile=[\"']?)(/[^\s\"']+)")
_ROTATED = r"(?:[.-][\d-]+)?(?:\.(?:gz|bz2|xz|zst))?"


class OldLogs(NamedTuple):
    scans: tuple[Scan, ...]
    zones: tuple[tuple[float, int], ...]
    """The node's zone at several times of its own clock."""
    gaps: tuple[str, ...]
    """What could not be read."""
    volatile: bool
    """Whether the journal is only in memory."""


def old_logs(
    system: System, signs: list[Any], settings: list[str], since: float, until: float
) -> OldLogs:
    """`signs`: from the catalogue. `settings`: files that may name further logs. `until`: 0 for now."""
    now = system.now()
    scanner, gaps = Scanner(signs, (since, until), now), []
    if not isinstance(system.stat("/run/systemd/system"), Unknown):
        try:
            scanner.add(JOURNAL, _journal(system, int(since), int(min(until or now, now)) + 1), now)
        except OSError as error:
            # Its end would look like that of a node that went silent.
            scanner.forget_last()
            gaps.append(f"the journal was not read ({error}); try a shorter period")
        if not system.root:
            gaps.append("only root can read the whole journal")
    for path in _files(system, settings, gaps):
        state = system.stat(path)
        if not isinstance(state, Unknown) and state.kind == "file" and state.modified >= since:
            try:
                if path.endswith(".zst"):
                    raise OSError(f"{path}: the compression method is not supported")
                scanner.add(path, system.content(path), state.modified)
            except OSError as error:
                gaps.append(str(error))
    # While journald writes to the disk, this folder is empty.
    in_memory = system.names("/run/log/journal")
    volatile = not isinstance(in_memory, Unknown) and bool(in_memory)
    unread = tuple(dict.fromkeys(gaps))
    return OldLogs(tuple(scanner.scans()), tuple(_zones(since, now)), unread, volatile)


def _journal(system: System, since: int, until: int) -> Iterator[bytes]:
    command = ("journalctl", "--no-pager", "-q", f"--since=@{since}", f"--until=@{until}")
    # Before systemd 234, no mode has both the zone and fractions of a second.
    newer = system.run("journalctl", "-n", "0", "-o", "short-iso-precise")
    mode = "short-iso-precise" if not isinstance(newer, Unknown) and newer.ok else "short-precise"
    if since < until:
        yield from system.output(*command, "-o", mode, limit=OLD_LOGS_LIMIT)


def _files(system: System, settings: list[str], gaps: list[str]) -> Iterator[str]:
    paths = [f"/var/log/{name}" for name in _FILES]
    for data in system.reads(settings, 1024 * 1024):
        if not isinstance(data, Unknown):
            paths += [one.decode("utf-8", "replace") for one in _NAMED.findall(data)[:8]]
        elif data.kind not in (Missing.NO_FILE, Missing.NOT_A_FILE):
            gaps.append(f"{data.why}; a log that it names may be missing")
    for folder, base in sorted({os.path.split(system.real(path)) for path in paths}):
        names = system.names(folder)
        if not isinstance(names, Unknown):
            own = re.compile(re.escape(base) + _ROTATED).fullmatch
            yield from (f"{folder}/{name}" for name in reversed(names) if own(name))
        elif names.kind is Missing.NO_PERMISSION:
            gaps.append(names.why)


def _zones(since: float, now: float) -> Iterator[tuple[float, int]]:
    """Before and after each change, and now."""
    hours = range(int(max(since, now - 400 * DAY)) // 3600 * 3600, int(now), 3600)
    for hour in hours:
        before, after = (time.localtime(one).tm_gmtoff for one in (hour - 1, hour))
        if before != after:
            yield from sorted(
                [(float(hour - 1 + min(before, after)), before), (float(hour + after), after)]
            )
    zone = time.localtime(now).tm_gmtoff
    yield now + zone, zone


# Asks sudo what a user may run. The rules stay on the node, and only the verdict travels. Also runs
# under Python 3.6.

_LISTED = ("may run the following commands", "is not allowed to run sudo")


def refused_by_sudo(world: World, user: str, commands: list[str]) -> tuple[str, ...] | Unknown:
    """Those that the user cannot run as root without a password. A `*` at the end of an argument
    represents an unknown ending."""
    if not world.root:
        # sudo would log the attempt, and may send a mail about it.
        return Unknown("the rules of sudo need root to be read", Missing.NO_PERMISSION)
    ran = world.run("sudo", "-n", "-ll", "-U", user)
    if isinstance(ran, Unknown):
        return ran
    if not any(one in ran.out for one in _LISTED):
        # Its error messages can quote lines of sudoers.
        return Unknown(f"sudo -ll -U {user} does not list the rules of that user")
    rules = list(_rules(ran.out))
    if any(rule.startswith("^") or " ^" in rule for rule, _ in rules):
        return Unknown(f"the rules of sudo for {user} have regular expressions")
    # The last rule that matches counts.
    return tuple(
        command
        for command in commands
        if not next((free for rule, free in reversed(rules) if _matches(rule, command)), False)
    )


def _rules(listing: str) -> Iterator[tuple[str, bool]]:
    """Each command that may be run as root or is excluded, and whether it runs without a password."""
    defaults, *entries = re.split(r"(?m)^ +RunAsUsers:", listing)
    for entry in entries:
        users, _, rest = entry.partition("\n")
        options, _, listed = rest.partition("Commands:\n")
        # sudo wraps long lines.
        listed = re.sub(r"\n +", " ", listed)
        asks = re.findall(r"(!?)\bauthenticate\b", defaults + options)[-1:] != ["!"]
        # A group may have root as a member.
        if re.search(r"(?<![\w!-])(?:ALL|root|#0)(?![\w-])|[%+]", users):
            for line in re.findall(r"(?m)^\t(?:sha\d+:\S+ )*(!?) *(.+)", listed):
                yield line[1].replace("\\", "").strip(), not asks and not line[0]


def _matches(rule: str, command: str) -> bool:
    """sudo compares the programs themselves, and /sbin is often a link to /usr/sbin."""
    program, _, arguments = rule.partition(" ")
    path, _, given = command.partition(" ")
    program += "*" if program.endswith("/") else ""
    same = any(fnmatchcase(one, program) for one in (path, path.replace("/usr/", "/", 1)))
    for start in re.findall(r"(\S+)\*(?: |$)", given):
        arguments = re.sub(re.escape(start) + r"[^\s*]+", start + "*", arguments)
    return rule == "ALL" or (same and fnmatchcase(given, arguments or "*"))


# Asks a Redis server about its replication. The password stays on the node. Also runs under Python
# 3.6.

REDIS_TASK_LIMIT = 2.0
"""Seconds for the whole conversation."""
REPLY_MAX = 64 * 1024
CONFIGS = ("/etc/redis.conf", "/etc/redis/redis.conf")
"""By default, the agent reads the first of these files that exists."""
_ONLINE = re.compile(r"ip=([\w.:%-]{1,255}),port=\d+,state=online,offset=\d+,lag=(\d{1,18})")


class RedisReplication(NamedTuple):
    """This is what `INFO replication` says."""

    primary: bool
    history: str
    """A primary and its replicas share this ID. It is empty before Redis 4."""
    offset: int
    """The instance has this many bytes of that history."""
    linked: bool
    syncing: bool
    silence: int
    """A replica last heard from its primary this many seconds ago."""
    online: dict[str, int]
    """A primary last heard from the online replica at each address this many seconds ago."""


def redis_replication(world: World, path: str, config: str) -> RedisReplication | Unknown:
    """Asks the server on the unix socket `path`. An empty `config` means the agent's default."""
    missing = world.stat(path)
    if isinstance(missing, Unknown):
        return missing
    deadline = time.monotonic() + REDIS_TASK_LIMIT
    try:
        with socket.socket(socket.AF_UNIX) as server:
            server.settimeout(REDIS_TASK_LIMIT)
            server.connect(path)
            reply = _ask(server, deadline, b"INFO", b"replication")
            if reply.startswith(b"-NOAUTH"):
                if not _ask(server, deadline, b"AUTH", _password(world, config)).startswith(b"+"):
                    return Unknown("Redis needs a password other than requirepass in its file")
                reply = _ask(server, deadline, b"INFO", b"replication")
    except socket.timeout:  # noqa: UP041 - it is not TimeoutError before Python 3.10
        return Unknown(f"{path} did not answer within {REDIS_TASK_LIMIT:g} s", Missing.NO_ANSWER)
    except OSError as error:
        return Unknown(f"{path}: {error.strerror or error}")
    # An error reply is never passed on, as Redis can quote the password in it.
    return _parsed(reply) or Unknown(f"{path} gave no valid answer to INFO replication")


def _ask(server: socket.socket, deadline: float, *words: bytes) -> bytes:
    """Returns the whole reply, or nothing if it is cut off or too long."""
    sized = b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
    server.sendall(b"*%d\r\n%s" % (len(words), sized))
    reply = b""
    while len(reply) < REPLY_MAX:
        server.settimeout(max(deadline - time.monotonic(), 0.001))
        piece = server.recv(REPLY_MAX)
        if not piece:
            break
        reply += piece
        head, ended, body = reply.partition(b"\r\n")
        size = re.fullmatch(rb"\$(\d{1,9})", head)
        if ended and (not size or len(body) >= int(size[1]) + 2):
            return reply
    return b""


def _password(world: World, config: str) -> bytes:
    """Like the agent, this takes the last `requirepass` and follows no `include`."""
    texts = map(world.read, [config] if config else CONFIGS)
    text = next((text for text in texts if isinstance(text, bytes)), b"")
    settings = re.findall(rb"""(?mi)^[ \t]*requirepass[ \t]+(["']?)(.*?)\1[ \t\r]*$""", text)
    return settings[-1][1] if settings else b""


def _parsed(reply: bytes) -> RedisReplication | None:
    text = reply.decode("ascii", "replace")
    fields = dict(re.findall(r"(?m)^(\w+):(.*)\r$", text))
    if fields.get("role") not in ("master", "slave"):
        return None

    def number(name: str) -> int:
        return int(fields[name]) if re.fullmatch(r"\d{1,19}", fields.get(name, "")) else 0

    primary, history = fields["role"] == "master", fields.get("master_replid", "")
    return RedisReplication(
        primary,
        history if re.fullmatch(r"[0-9a-f]{40}", history) else "",
        number("master_repl_offset" if primary else "slave_repl_offset"),
        fields.get("master_link_status") == "up",
        fields.get("master_sync_in_progress") == "1",
        number("master_last_io_seconds_ago"),
        {address: int(lag) for address, lag in _ONLINE.findall(text)},
    )


KEY_MAX = 4096
"""The number of bytes that corosync 3 uses of a key."""
_SECRET = re.compile(rb"passw|secret|key|token|credential|auth", re.IGNORECASE)


class KeySummary(NamedTuple):
    digest: str | None = None
    distinct: int = 256
    """The number of different bytes."""
    printable: bool = False


def key_summary(world: World, path: str) -> KeySummary:
    """Nobody can find a key of 128 bytes or more from the 16 digits that are kept of its hash;
    shorter or guessable keys get no hash."""
    from hashlib import sha256

    data = world.read(path)
    if isinstance(data, Unknown) or not data:
        return KeySummary()
    used = set(data[:KEY_MAX])
    return KeySummary(
        sha256(data).hexdigest()[:16] if len(data) >= 128 and len(set(data)) >= 32 else None,
        len(used),
        all(32 <= byte < 127 or byte in b"\t\r\n" for byte in used),
    )


def digests(world: World, paths: list[str], size: int, own: list[bytes]) -> dict[str, str]:
    """The digest of each readable file. `own`: the names and addresses of the host."""
    files = ((path, world.read(path, size)) for path in paths)
    return {path: digest(data, own) for path, data in files if not isinstance(data, Unknown)}


def digest(data: bytes, own: Iterable[bytes]) -> str:
    """The hash of the relevant content. Lines with a secret are left out: anyone who knows the rest
    of a file could otherwise guess a short secret."""
    from hashlib import sha256

    words = b"|".join(map(re.escape, own))
    if words:
        data = re.sub(rb"(?<![\w.:-])(?:" + words + rb")(?![\w-]|\.\w)", b"<own>", data)
    lines = (line.split(b"#")[0].split() for line in data.splitlines() if not _SECRET.search(line))
    said = b"\n".join(b" ".join(line) for line in lines if line)
    return sha256(said).hexdigest()[:16]


def timed_resolve(world: World, name: str) -> tuple[tuple[str, ...] | Unknown, float]:
    """The resolver's answer, and how many seconds it took."""
    start = time.monotonic()
    found = world.resolve(name)
    return found, round(time.monotonic() - start, 2)


def excerpts(world: World, paths: list[str], size: int, pattern: bytes) -> dict[str, bytes]:
    """Each readable file with only the matches of a pattern, which keep their line numbers. The
    pattern has no groups."""
    found = {}
    for path in paths:
        data = world.read(path, size)
        if not isinstance(data, Unknown):
            parts = re.split(b"(" + pattern + b")", data, flags=re.IGNORECASE | re.MULTILINE)
            parts[::2] = [b"\n" * between.count(b"\n") for between in parts[::2]]
            found[path] = b"".join(parts)
    return found


def possible_units(world: World, units: list[str], folders: list[str]) -> tuple[str, ...]:
    """Without the services and timers that have no file. systemd takes as long to describe those
    as the others, and answers nobody else meanwhile."""
    files: set[str] = set()
    for names in world.listings(folders):
        if not isinstance(names, Unknown):
            files.update(names)
        elif names.kind is not Missing.NO_FILE:
            return tuple(units)
    needs_file = re.compile(r"[^@]+\.(service|timer)").fullmatch
    return tuple(unit for unit in units if unit in files or not files or not needs_file(unit))


TASKS = (
    key_summary,
    digests,
    timed_resolve,
    excerpts,
    possible_units,
    refused_by_sudo,
    journal,
    log_file,
    old_logs,
    touched,
    difference,
    changed_since,
    monotonic_origin,
    stored_cibs,
    redis_replication,
)
