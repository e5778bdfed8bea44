"""Lists the tasks: functions that run on the node itself, through `World.on_node`, because their input
must not leave the node or the network would distort their result. A remote node's result is validated
against the return type of the task. This package also runs under Python 3.6.

* `recent_logs` and `old_logs` read logs, `action_logs` those about failed actions, and `refusals` those of
  a service that refuses its clients.
* `changed_files`, `change_times` and `cib_backups` find what has changed. `redaction` hides secrets in any
  line.
* `digests` and `excerpts` reduce files to what may leave the node.
* `redis`, `mysql`, `sudo`, `resolver`, `units` and `processes` each ask one program, or the kernel.
* `paths`, `config_settings`, `setting_digests` and `sandbox` find out whether a service could start."""

from __future__ import annotations

import contextlib
import os
import re
import socket
import time
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from typing import Any, NamedTuple

from hadoctor.collect.probe.file_history import diff_with_copy, find_changed_files, stored_cibs
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.records import DAY, Record, find_clue_lines, read_json_log, read_text_log
from hadoctor.facts.logs.scan import JOURNAL, Scan, Scanner

_CLOCK_BOOTTIME = 7
"""From linux/time.h; Python has a name for it since 3.7."""


def changed_since(world: World, places: list[str], moment: float, aftermath: float) -> bool:
    """Returns whether the node has booted since `moment`, or a file in the folders `places` has changed
    more than `aftermath` seconds after it."""
    booted = time.time() - time.clock_gettime(_CLOCK_BOOTTIME)
    return booted > moment or any(ctime > moment + aftermath for ctime in _change_times(places))


def monotonic_origin(world: World) -> float:
    """Returns when the monotonic clock, whose values systemd reports, was zero, in seconds since the
    epoch."""
    return time.time() - time.monotonic()


def _change_times(places: list[str]) -> Iterator[float]:
    for place in places:
        for folder, _, names in os.walk(place):
            for path in (folder, *(os.path.join(folder, name) for name in names)):
                with contextlib.suppress(OSError):
                    yield os.lstat(path).st_ctime


TAIL_BYTES = 1024 * 1024
"""Maximum number of bytes to read from the end of a log file."""


class LogExcerpt(NamedTuple):
    """The relevant records of a log."""

    records: tuple[Record, ...]
    zone: int
    """The node's time zone, in seconds east of UTC."""
    is_truncated: bool = False
    """Whether a part of the period was not read because of the size of the log."""


def read_journal(
    world: World, since: int, until: int, matches: list[str], max_lines: int, clues: dict[str, int]
) -> LogExcerpt | Unknown:
    """Reads the latest `max_lines` journal entries that fit any of `matches`, and returns those with a
    clue. `until` is 0 for now."""
    options = "-o json --output-fields=MESSAGE,SYSLOG_IDENTIFIER --no-pager -q"
    period = f"--since=@{since} --until=@{until}" if until else f"--since=@{since}"
    # Without -r, journalctl up to 252 prints the first entries of a period instead of the last.
    command = f"journalctl {options} -r -n {max_lines} {period} {' + '.join(matches)}"
    result = world.run(*command.split(), limit=15.0)
    if isinstance(result, Unknown):
        return result
    if not result.ok:
        return Unknown(f"journalctl: {result.err.strip() or result.code}")
    entries = list(read_json_log(result.out))[::-1]
    records = tuple(
        entries[number] for number in find_clue_lines(clues, [entry.line for entry in entries])
    )
    return LogExcerpt(records, time.localtime(world.now()).tm_gmtoff, len(entries) >= max_lines)


def read_log_file(
    world: World, path: str, since: int, clues: dict[str, int]
) -> LogExcerpt | Unknown:
    """Reads the end of a log file, and returns the records with a clue since the time `since`."""
    data, now = world.tail(path, TAIL_BYTES), world.now()
    if isinstance(data, Unknown):
        return data
    entries = read_text_log(data.decode("utf-8", "replace"), clues, now, None)
    records = tuple(entry for entry in entries if not 0 < entry.time < since)
    # `tail` drops an incomplete first line, so a file that was cut gives a little less than TAIL_BYTES.
    return LogExcerpt(records, time.localtime(now).tm_gmtoff, len(data) > TAIL_BYTES - 4096)


JOURNALCTL_TIMEOUT = 90.0
"""Seconds for one call of journalctl."""
OLD_LOGS_TIMEOUT = 10 * JOURNALCTL_TIMEOUT
"""Seconds for the whole task."""
_FILES = (
    "pacemaker/pacemaker.log pacemaker.log cluster/corosync.log corosync/corosync.log"
    " messages syslog daemon.log kern.log auth.log secure"
).split()
_LOGFILE_SETTING = re.compile(rb"(?m)^[ \t]*(?:logfile:[ \t]*|PCMK_logfile=[\"']?)(/[^\s\"']+)")
_ROTATION_SUFFIX = r"(?:[.-][\d-]+)?(?:\.(?:gz|bz2|xz|zst))?"


class OldLogs(NamedTuple):
    """The relevant lines of all logs of a node."""

    scans: tuple[Scan, ...]
    zones: tuple[tuple[float, int], ...]
    """Pairs of a time on the node's local clock and its time zone then, in seconds east of UTC."""
    gaps: tuple[str, ...]
    """Messages about what could not be read."""
    volatile: bool
    """Whether the journal is only in memory."""


def read_old_logs(
    system: System, search_keys: list[Any], settings: list[str], since: float, until: float
) -> OldLogs:
    """Scans the journal and all log files for a period. `until` is 0 for now.

    `Scanner` recognises the relevant lines by `search_keys`. `settings` are the paths of configuration
    files that may name further logs."""
    now = system.now()
    scanner, gaps = Scanner(search_keys, (since, until), now), []
    if not isinstance(system.stat("/run/systemd/system"), Unknown):
        try:
            scanner.add(JOURNAL, _journal(system, int(since), int(min(until or now, now)) + 1), now)
        except OSError as error:
            # A partly read journal is dropped, because the diagnosis would take its early end for the
            # moment at which the node stopped logging.
            scanner.forget_last()
            gaps.append(f"the journal was not read ({error}); try a shorter period")
        if not system.root:
            gaps.append("only root can read the whole journal")
    for path in _find_log_files(system, settings, gaps):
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
    return OldLogs(tuple(scanner.scans()), tuple(_zone_changes(since, now)), unread, volatile)


def _journal(system: System, since: int, until: int) -> Iterator[bytes]:
    command = ("journalctl", "--no-pager", "-q", f"--since=@{since}", f"--until=@{until}")
    # Before systemd 234, no mode has both the zone and fractions of a second.
    newer = system.run("journalctl", "-n", "0", "-o", "short-iso-precise")
    mode = "short-iso-precise" if not isinstance(newer, Unknown) and newer.ok else "short-precise"
    if since < until:
        yield from system.output(*command, "-o", mode, limit=JOURNALCTL_TIMEOUT)


def _find_log_files(system: System, settings: list[str], gaps: list[str]) -> Iterator[str]:
    """Yields the paths of all log files and their rotated copies. Adds a message to `gaps` for what cannot
    be read."""
    paths = [f"/var/log/{name}" for name in _FILES]
    for data in system.reads(settings, 1024 * 1024):
        if not isinstance(data, Unknown):
            paths += [
                path.decode("utf-8", "replace") for path in _LOGFILE_SETTING.findall(data)[:8]
            ]
        elif data.kind not in (Missing.NO_FILE, Missing.NOT_A_FILE):
            gaps.append(f"{data.why}; a log that it names may be missing")
    for folder, base in sorted({os.path.split(system.real(path)) for path in paths}):
        names = system.names(folder)
        if not isinstance(names, Unknown):
            is_copy = re.compile(re.escape(base) + _ROTATION_SUFFIX).fullmatch
            yield from (f"{folder}/{name}" for name in reversed(names) if is_copy(name))
        elif names.kind is Missing.NO_PERMISSION:
            gaps.append(names.why)


def _zone_changes(since: float, now: float) -> Iterator[tuple[float, int]]:
    """Yields the local time and the time zone before and after each change of the zone, and now."""
    # Zones are taken to change on the full hour, and only the last 400 days are searched.
    hours = range(int(max(since, now - 400 * DAY)) // 3600 * 3600, int(now), 3600)
    for hour in hours:
        before, after = (time.localtime(moment).tm_gmtoff for moment in (hour - 1, hour))
        if before != after:
            yield from sorted(
                [(float(hour - 1 + min(before, after)), before), (float(hour + after), after)]
            )
    zone = time.localtime(now).tm_gmtoff
    yield now + zone, zone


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


REDIS_TIMEOUT = 2.0
"""Seconds for the whole conversation."""
REPLY_MAX = 64 * 1024
REDIS_CONFIGS = ("/etc/redis.conf", "/etc/redis/redis.conf")
"""By default, the agent reads the first of these files that exists."""
_ONLINE_REPLICA = re.compile(
    r"ip=([\w.:%-]{1,255}),port=\d+,state=online,offset=\d+,lag=(\d{1,18})"
)


class RedisReplication(NamedTuple):
    """The reply of Redis to `INFO replication`."""

    is_primary: bool
    """Whether the instance has the role `master`."""
    replication_id: str
    """The replication ID, which a primary and its replicas share. It is empty before Redis 4."""
    offset: int
    """How many bytes of that replication history the instance has."""
    linked: bool
    """On a replica, whether its link to the primary is up."""
    syncing: bool
    """Whether a replica is still copying the primary's data."""
    silence: int
    """On a replica, the seconds since it last heard from its primary."""
    online: dict[str, int]
    """On a primary, the seconds since it last heard from each online replica, by address."""


def redis_replication(world: World, path: str, config: str | None) -> RedisReplication | Unknown:
    """Asks the server on the unix socket `path`. `config` is as for `query_redis`."""
    reply = query_redis(world, path, config, b"INFO", b"replication")
    if isinstance(reply, Unknown):
        return reply
    # An error reply is never passed on, as Redis can quote the password in it.
    return _parse_replication(reply) or Unknown(f"{path} gave no valid answer to INFO replication")


def redis_min_replicas(world: World, path: str, config: str | None) -> int | None:
    """Returns the value of min-replicas-to-write that is in effect; None without an answer."""
    # All releases understand the old name.
    reply = query_redis(world, path, config, b"CONFIG", b"GET", b"min-slaves-to-write")
    value = None if isinstance(reply, Unknown) else re.search(rb"\n(\d{1,9})\r\n$", reply)
    return int(value[1]) if value else None


def query_redis(world: World, path: str, config: str | None, *command: bytes) -> bytes | Unknown:
    """Returns the reply to a command, after logging in if Redis asks for that.

    `config` is the file with the agent's password. It is empty for the agent's default, and None if there
    must be no login."""
    state = world.stat(path)
    if isinstance(state, Unknown):
        return state
    deadline = time.monotonic() + REDIS_TIMEOUT
    try:
        with socket.socket(socket.AF_UNIX) as server:
            server.settimeout(REDIS_TIMEOUT)
            server.connect(path)
            reply = _send_redis_command(server, deadline, *command)
            if reply.startswith(b"-NOAUTH"):
                password = b"" if config is None else _redis_password(world, config)
                if not password:
                    return Unknown("Redis needs a password, and that of its agent is unknown")
                if not _send_redis_command(server, deadline, b"AUTH", password).startswith(b"+"):
                    return Unknown("Redis needs a password other than requirepass in its file")
                reply = _send_redis_command(server, deadline, *command)
    except socket.timeout:  # noqa: UP041 - it is not TimeoutError before Python 3.10
        return Unknown(f"{path} did not answer within {REDIS_TIMEOUT:g} s", Missing.NO_ANSWER)
    except OSError as error:
        return Unknown(f"{path}: {error.strerror or error}")
    return reply


def _send_redis_command(server: socket.socket, deadline: float, *words: bytes) -> bytes:
    """Sends a command, and returns the whole reply, or nothing if it is cut off or too long."""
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
        # `$N` announces N bytes and a line end. `*2` announces a name and a value in two lines each. Any
        # other reply has a single line.
        if head == b"*2" and body.count(b"\r\n") < 4:
            continue
        size = re.fullmatch(rb"\$(\d{1,9})", head)
        if ended and (not size or len(body) >= int(size[1]) + 2):
            return reply
    return b""


def _redis_password(world: World, config: str) -> bytes:
    """Returns the password of Redis. Like the agent, this takes the last `requirepass` and follows no
    `include`. It returns nothing for a password with escape sequences, which Redis decodes."""
    texts = map(world.read, [config] if config else REDIS_CONFIGS)
    text = next((text for text in texts if isinstance(text, bytes)), b"")
    settings = re.findall(rb"""(?mi)^[ \t]*requirepass[ \t]+(["']?)(.*?)\1[ \t\r]*$""", text)
    quote, password = settings[-1] if settings else (b"", b"")
    return b"" if quote and b"\\" in password else password


def _parse_replication(reply: bytes) -> RedisReplication | None:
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
        fields.get("master_sync_in_progress") == "1"
        or bool(re.search(",state=(?:wait|send)_", text)),
        number("master_last_io_seconds_ago"),
        {address: int(lag) for address, lag in _ONLINE_REPLICA.findall(text)},
    )


KEY_MAX = 4096
"""The number of bytes that corosync 3 uses of a key."""
_SECRET = re.compile(rb"passw|secret|key|token|credential|auth", re.IGNORECASE)


class KeySummary(NamedTuple):
    """What may be known about a key without revealing it."""

    digest: str | None = None
    distinct_bytes: int = 256
    """The number of different bytes."""
    printable: bool = False
    """Whether the key consists only of printable characters, like a typed password."""


def key_summary(world: World, path: str) -> KeySummary:
    """Returns the hash of a key, and how random it looks.

    The hash has 16 digits, which is enough to compare the keys of nodes. A key with fewer than 128 bytes or
    32 different bytes gets none, as somebody could find it by trying keys until the hash matches."""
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


def file_digests(
    world: World, paths: list[str], size: int, host_words: list[bytes]
) -> dict[str, str]:
    """Returns the digest of each readable file. `host_words` are the names and addresses of the host."""
    files = ((path, world.read(path, size)) for path in paths)
    return {
        path: content_digest(data, host_words)
        for path, data in files
        if not isinstance(data, Unknown)
    }


def content_digest(data: bytes, host_words: Iterable[bytes]) -> str:
    """Returns a hash of the content, ignoring comments, spacing and the host's own names and addresses.

    Lines with a secret are left out: anyone who knows the rest of a file could otherwise guess a short
    secret."""
    from hashlib import sha256

    words = b"|".join(map(re.escape, host_words))
    if words:
        data = re.sub(rb"(?<![\w.:-])(?:" + words + rb")(?![\w-]|\.\w)", b"<own>", data)
    lines = (line.split(b"#")[0].split() for line in data.splitlines() if not _SECRET.search(line))
    content = b"\n".join(b" ".join(line) for line in lines if line)
    return sha256(content).hexdigest()[:16]


def timed_resolve(world: World, name: str) -> tuple[tuple[str, ...] | Unknown, float]:
    """Returns the resolver's answer, and how many seconds it took."""
    start = time.monotonic()
    addresses = world.resolve(name)
    return addresses, round(time.monotonic() - start, 2)


def file_excerpts(world: World, paths: list[str], size: int, pattern: bytes) -> dict[str, bytes]:
    """Returns each readable file reduced to the matches of `pattern`, which keep their line numbers. The
    pattern must have no groups."""
    contents = {}
    for path in paths:
        data = world.read(path, size)
        if not isinstance(data, Unknown):
            parts = re.split(b"(" + pattern + b")", data, flags=re.IGNORECASE | re.MULTILINE)
            # The even parts are the texts between the matches. Only their line breaks are kept.
            parts[::2] = [b"\n" * between.count(b"\n") for between in parts[::2]]
            contents[path] = b"".join(parts)
    return contents


def possible_units(world: World, units: list[str], folders: list[str]) -> tuple[str, ...]:
    """Returns `units` without the services and timers that have no file in `folders`. Asking systemd about a
    missing unit takes as long as for any other, and systemd answers nobody else meanwhile."""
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
    file_digests,
    timed_resolve,
    file_excerpts,
    possible_units,
    refused_by_sudo,
    read_journal,
    read_log_file,
    read_old_logs,
    find_changed_files,
    diff_with_copy,
    changed_since,
    monotonic_origin,
    stored_cibs,
    redis_replication,
    redis_min_replicas,
)
"""The tasks that the agent on a remote node may be asked to run, besides SERVICE_TASKS and
TAKEOVER_TASKS."""
