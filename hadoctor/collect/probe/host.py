"""Declares the probes for the host.

* `cpu` finds whether corosync gets enough CPU time.
* `kernel` reads kernel settings, and the restrictions on the daemons.
* `descriptors` counts the daemons' open files.
* `package_upgrades` finds automatic upgrades."""

from __future__ import annotations

import re
from collections.abc import Iterable
from fnmatch import fnmatchcase
from typing import NamedTuple

from hadoctor.collect.probe.configuration import decode_lines
from hadoctor.collect.probe.gather import Probe, best_effort
from hadoctor.collect.probe.identity import running_daemons
from hadoctor.collect.probe.query import counter_increases, run_checked, sample_twice
from hadoctor.collect.probe.systemd import show_units, starts_at_boot
from hadoctor.collect.probe.world import ProcessorTimes, World
from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.host import (
    Confinement,
    CpuTime,
    FilesOfDaemon,
    OpenFiles,
    Quota,
    Sysctls,
    Upgrades,
)
from hadoctor.model.distributions import (
    DNF_AUTOMATIC,
    OS_UPDATE,
    UNATTENDED_UPGRADES,
    YAST_UPDATE,
    from_all_distributions,
)

CGROUP_ROOT = "/sys/fs/cgroup"
POLICIES = (
    "SCHED_OTHER",
    "SCHED_FIFO",
    "SCHED_RR",
    "SCHED_BATCH",
    "",
    "SCHED_IDLE",
    "SCHED_DEADLINE",
)
"""The scheduling policies of sched(7), indexed by the kernel's numbers."""
_CGROUP_DEPTH_MAX = 12
"""Maximum depth of nested control groups."""


class _CpuSample(NamedTuple):
    """One reading of the counters: the processor times, and how often each control group was throttled."""

    times: dict[str, float]
    throttled: dict[str, int]


def cpu_time(world: World) -> CpuTime | Unknown:
    processes = running_daemons(best_effort(world))
    running = () if isinstance(processes, Unknown) else processes
    daemon = next((process for process in running if process.name == "corosync"), None)
    groups = _control_groups(world, daemon.pid) if daemon is not None else ()
    before, after, seconds = sample_twice(world, lambda: _sample_cpu(world, groups))
    if isinstance(after, Unknown):
        return after
    if isinstance(before, Unknown):
        return before
    times, throttled = (
        counter_increases(before.times, after.times),
        counter_increases(before.throttled, after.throttled),
    )
    total = sum(times.values())
    usage = CpuTime(
        seconds,
        times["steal"] / total if total else 0.0,
        times["idle"] / total if total else 1.0,
        read_pressure(decode_lines(world.read("/proc/pressure/cpu", 4096))),
        quotas=tuple(_cpu_quotas(world, groups, throttled)),
    )
    if daemon is None:
        return usage
    stat = decode_lines(world.read(f"/proc/{daemon.pid}/stat", 4096))
    # proc_pid_stat(5): policy is the 41st field, the 39th after the name.
    fields = stat[0].rpartition(")")[2].split() if stat else []
    number = int(fields[38]) if len(fields) > 38 and fields[38].isdecimal() else -1
    status = decode_lines(world.read(f"/proc/{daemon.pid}/status", 4096))
    return usage._replace(
        policy=POLICIES[number] if 0 <= number < len(POLICIES) else "",
        memory_locked=not any(line.split() == ["VmLck:", "0", "kB"] for line in status),
    )


def _sample_cpu(world: World, groups: tuple[str, ...]) -> _CpuSample | Unknown:
    throttled = {group: read_cpu_stat(world, group).get("nr_throttled", 0) for group in groups}
    times = world.measure(ProcessorTimes)
    return times if isinstance(times, Unknown) else _CpuSample(times._asdict(), throttled)


def read_pressure(text: list[str]) -> float | None:
    """Returns the share of the last minute in which tasks waited for a processor.

    It reads a line like `some avg10=17.68 avg60=9.99 avg300=4.56 total=8027678093`."""
    for line in text:
        words = dict(word.partition("=")[::2] for word in line.split())
        value = words.get("avg60", "")
        if line.startswith("some ") and value.replace(".", "", 1).isdecimal():
            return float(value) / 100
    return None


def _control_groups(world: World, pid: int) -> tuple[str, ...]:
    """Returns the control group (v2) of a process, followed by its ancestors."""
    for line in decode_lines(world.read(f"/proc/{pid}/cgroup", 4096)):
        number, _, path = line.partition("::")
        parts = path.strip("/").split("/")
        if number == "0" and path.startswith("/") and ".." not in parts and "" not in parts:
            return tuple(
                "/" + "/".join(parts[:n]) for n in range(min(len(parts), _CGROUP_DEPTH_MAX), 0, -1)
            )
    return ()


def _cpu_quotas(world: World, groups: tuple[str, ...], throttled: dict[str, int]) -> list[Quota]:
    quotas = []
    for group in groups:
        # cgroup-v2.rst: `max 100000`, or the microseconds that the group may use, and the period.
        words = " ".join(decode_lines(world.read(f"{CGROUP_ROOT}{group}/cpu.max", 256))).split()
        if (
            len(words) == 2
            and all(word.isdecimal() and len(word) < 16 for word in words)
            and int(words[1])
        ):
            stat = read_cpu_stat(world, group)
            quotas.append(
                Quota(
                    group,
                    int(words[0]) / int(words[1]),
                    stat.get("nr_throttled", 0),
                    stat.get("throttled_usec", 0) / 1e6,
                    throttled.get(group, 0),
                )
            )
    return quotas


def read_cpu_stat(world: World, group: str) -> dict[str, int]:
    """Reads cpu.stat of a control group."""
    pairs = (
        line.split() for line in decode_lines(world.read(f"{CGROUP_ROOT}{group}/cpu.stat", 4096))
    )
    return {
        pair[0]: int(pair[1])
        for pair in pairs
        if len(pair) == 2 and pair[1].isdecimal() and len(pair[1]) < 20
    }


NET_SYSCTLS = "/proc/sys/net"
GLOBAL_SYSCTLS = (
    "ipv4/ip_nonlocal_bind",
    "ipv6/ip_nonlocal_bind",
    "ipv4/ip_forward",
    "ipv4/tcp_timestamps",
    "ipv6/conf/all/disable_ipv6",
)
INTERFACE_SYSCTLS = ("promote_secondaries", "rp_filter", "arp_ignore", "arp_announce")
INTERFACES_MAX = 64
"""Maximum number of interfaces to check."""
APPARMOR_PROFILES = "/sys/kernel/security/apparmor/profiles"
_CLUSTER_PROFILE = re.compile(
    r"corosync|pacemaker|sbd\b|drbd|booth|fence|/usr/lib/ocf|haproxy|mysqld|mariadbd"
)


def sysctls(world: World) -> Sysctls | Unknown:
    interfaces = world.names(f"{NET_SYSCTLS}/ipv4/conf")
    if isinstance(interfaces, Unknown):
        return interfaces
    paths = [
        *GLOBAL_SYSCTLS,
        *(
            f"ipv4/conf/{interface}/{name}"
            for interface in interfaces[:INTERFACES_MAX]
            for name in INTERFACE_SYSCTLS
        ),
    ]
    values: dict[str, str] = {}
    for path, data in zip(
        paths, world.reads([f"{NET_SYSCTLS}/{path}" for path in paths], 64), strict=True
    ):
        values |= _sysctl_entry(path, data)
    return Sysctls(values)


def _sysctl_entry(path: str, data: bytes | Unknown) -> dict[str, str]:
    if isinstance(data, Unknown):
        return {}
    name = ".".join(part.replace(".", "/") for part in f"net/{path}".split("/"))
    return {name: data.decode("ascii", "replace").strip()}


def confinement(world: World) -> Confinement:
    enforcing = world.read("/sys/fs/selinux/enforce", 8)
    modes = {b"1": "enforcing", b"0": "permissive"}
    selinux = "none" if isinstance(enforcing, Unknown) else modes.get(enforcing.strip(), "none")
    profiles = [
        line.rpartition(" (")[0]
        for line in decode_lines(best_effort(world).read(APPARMOR_PROFILES))
        if line.endswith("(enforce)") and _CLUSTER_PROFILE.search(line)
    ]
    return Confinement(selinux, tuple(profiles[:50]))


_OPEN_FILES_LIMIT = re.compile(rb"^Max open files +(\d{1,19}) ", re.M)


def open_files(world: World) -> OpenFiles | Unknown:
    running = running_daemons(world)
    if isinstance(running, Unknown):
        return running
    limits = world.reads([f"/proc/{process.pid}/limits" for process in running], 8192)
    listings = world.listings([f"/proc/{process.pid}/fd" for process in running])
    counts = []
    for process, data, names in zip(running, limits, listings, strict=True):
        if isinstance(names, Unknown) and names.kind is not Missing.NO_FILE:
            return names
        # A process may have ended meanwhile.
        limit = _OPEN_FILES_LIMIT.search(data) if isinstance(data, bytes) else None
        if limit and not isinstance(names, Unknown):
            counts.append(FilesOfDaemon(process.name, process.pid, len(names), int(limit[1])))
    return OpenFiles(tuple(counts))


PACKAGES = ("corosync", "pacemaker")
"""Packages whose upgrade restarts the daemons."""
UPDATERS = from_all_distributions(lambda row: row.updaters)
TIMERS = tuple(timer for updater in UPDATERS for timer in updater.timers)
PACKAGE_LOGS = tuple(
    f"/var/log/{name}" for name in ("dpkg.log", "dnf.rpm.log", "yum.log", "zypp/history")
)
APT_COMMAND = ("apt-config", "dump")
_APT_SETTING = re.compile(r'(\S+)\s+"([^"]*)";')


def upgrades(world: World) -> Upgrades | Unknown:
    timers = show_units(world, TIMERS, ("UnitFileState",))
    if isinstance(timers, Unknown):
        return timers
    scheduled = [
        timer
        for timer, values in timers.items()
        if starts_at_boot(values.get("UnitFileState", "")) is not False
    ]
    readers = {
        UNATTENDED_UPGRADES: _apt_upgrades,
        DNF_AUTOMATIC: _dnf_upgrades,
        OS_UPDATE: _os_update_upgrades,
        YAST_UPDATE: _yast_upgrades,
    }
    scheduled += [
        job
        for updater in UPDATERS
        for job in updater.cron_jobs
        if not isinstance(world.stat(job), Unknown)
    ]
    started = (
        readers[updater](world, starter)
        for updater in UPDATERS
        for starter in (*updater.timers, *updater.cron_jobs)
        if starter in scheduled
    )
    settings = next((result for result in started if result.program), Upgrades())
    if not settings.program:
        return settings
    held, packages = _held_and_installed(world)
    return settings._replace(
        excluded=tuple(dict.fromkeys((*settings.excluded, *held))), packages=packages
    )


def _apt_upgrades(world: World, _timer: str) -> Upgrades:
    if isinstance(world.stat("/usr/bin/unattended-upgrade"), Unknown):
        return Upgrades()
    result = run_checked(world, *APT_COMMAND)
    return Upgrades() if isinstance(result, Unknown) else read_apt(result.out)


def read_apt(output: str) -> Upgrades:
    """Reads the settings of unattended-upgrades from `apt-config dump`, which prints a line for each value
    of a list."""
    settings: dict[str, list[str]] = {}
    for line in output.splitlines():
        match = _APT_SETTING.match(line)
        if match:
            settings.setdefault(match[1].removesuffix("::"), []).append(match[2])
    key = "APT::Periodic::Unattended-Upgrade"
    value = settings.get(key, ["0"])[-1]
    periodic = settings.get("APT::Periodic::Enable", ["1"])[-1]
    if value in ("0", "") or periodic == "0":
        return Upgrades()
    return Upgrades(
        UNATTENDED_UPGRADES.program,
        UNATTENDED_UPGRADES.timers[0],
        " ".join(APT_COMMAND),
        f'{key} "{value}";',
        _blacklisted_packages(settings.get("Unattended-Upgrade::Package-Blacklist", [])),
    )


def _blacklisted_packages(patterns: list[str]) -> tuple[str, ...]:
    """Returns the packages that match a blacklist of regular expressions, which apply from the beginning of
    the name."""
    blacklisted = []
    for package in PACKAGES:
        for pattern in patterns:
            try:
                matches = 0 < len(pattern) < 200 and re.match(pattern, package)
            except re.error:
                continue
            if matches:
                blacklisted.append(package)
                break
    return tuple(blacklisted)


def _dnf_upgrades(world: World, timer: str) -> Upgrades:
    line = ""
    for row in decode_lines(world.read(DNF_AUTOMATIC.conf, 65536)):
        if re.match(r"\s*apply_updates\s*=\s*(yes|true|1|on)\b", row, re.I):
            line = row.strip()
    if not line and not timer.endswith("-install.timer"):
        return Upgrades()
    excluded: list[str] = []
    for path in (DNF_AUTOMATIC.conf, "/etc/dnf/dnf.conf"):
        for row in decode_lines(world.read(path, 65536)):
            names = re.match(r"\s*(?:exclude|excludepkgs)\s*=\s*(.*)", row)
            if names:
                from fnmatch import fnmatch

                patterns = re.split(r"[\s,]+", names[1])
                excluded += [
                    package
                    for package in PACKAGES
                    if any(fnmatch(package, pattern) for pattern in patterns)
                ]
    origin = DNF_AUTOMATIC.conf if line else sh("systemctl show {}", timer)
    return Upgrades(DNF_AUTOMATIC.program, timer, origin, line, tuple(excluded))


def _os_update_upgrades(world: World, timer: str) -> Upgrades:
    origin = sh("systemctl is-enabled {}", timer)
    return Upgrades(OS_UPDATE.program, timer, origin, "enabled", _read_zypper_locks(world))


def _yast_upgrades(world: World, job: str) -> Upgrades:
    """Returns the settings of YaST's online update. Its job reads them as a shell script, so the last
    assignment counts."""
    text = (line.strip() for line in decode_lines(world.read(YAST_UPDATE.conf, 65536)))
    assignments = [line for line in text if line.startswith("AOU_ENABLE_CRONJOB=")]
    if not assignments or not re.match(r"""\w+=["']?true\b""", assignments[-1]):
        return Upgrades()
    return Upgrades(
        YAST_UPDATE.program, job, YAST_UPDATE.conf, assignments[-1], _read_zypper_locks(world)
    )


def _read_zypper_locks(world: World) -> tuple[str, ...]:
    return locked_packages("\n".join(decode_lines(world.read(ZYPPER_LOCKS, 65536))), PACKAGES)


def _held_and_installed(world: World) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Returns the packages of PACKAGES that are held, and those that are installed."""
    result = world.run("dpkg-query", "-W", "-f", "${Package} ${Status}\n", *PACKAGES)
    held, installed = [], []
    if not isinstance(result, Unknown):
        for line in result.out.splitlines():
            words = line.split()
            if len(words) == 4 and words[3] == "installed":
                installed.append(words[0])
                if words[1] == "hold":
                    held.append(words[0])
    if not installed:
        result = world.run("rpm", "-q", "--qf", "%{NAME}\n", *PACKAGES)
        output = "" if isinstance(result, Unknown) else result.out
        installed = [package for package in PACKAGES if package in output.split("\n")]
    return tuple(held), tuple(installed)


ZYPPER_LOCKS = "/etc/zypp/locks"
"""The packages that zypper leaves alone: locks(5) of libzypp."""


def locked_packages(text: str, packages: Iterable[str]) -> tuple[str, ...]:
    """Returns the packages that the locks in `text` apply to. A lock for only some versions or repositories
    also counts, as somebody controls those upgrades."""
    locks = [_lock_attributes(block) for block in re.split(r"\n[ \t]*\n", text)]
    return tuple(name for name in packages if any(_lock_applies(lock, name) for lock in locks))


def _lock_attributes(block: str) -> dict[str, list[str]]:
    attributes: dict[str, list[str]] = {}
    for line in block.lower().splitlines():
        key, _, value = line.partition(":")
        attributes.setdefault(key.strip(), []).append(value.strip())
    return attributes


def _lock_applies(lock: dict[str, list[str]], package: str) -> bool:
    if "package" not in lock.get("type", ["package"]):
        return False
    match_type = lock.get("match_type", ["substring"])[-1]
    patterns = [*lock.get("solvable_name", ()), *lock.get("query_string", ())]
    return any(
        _matches_lock_pattern(match_type, pattern, package)
        for pattern in patterns
        if 0 < len(pattern) < 200
    )


def _matches_lock_pattern(match_type: str, pattern: str, package: str) -> bool:
    if match_type == "glob":
        return fnmatchcase(package, pattern)
    if match_type == "regex":
        try:
            return re.search(pattern, package) is not None
        except (re.error, OverflowError):
            return False
    return pattern in package if match_type == "substring" else pattern == package


PROBES = (
    Probe(CpuTime, "processor time", cpu_time, pauses=True),
    Probe(Sysctls, "kernel settings", sysctls, runs_on_bundles=True),
    Probe(Confinement, "confinement", confinement),
    Probe(OpenFiles, "open files", open_files),
    Probe(Upgrades, "automatic upgrades", upgrades),
)


READS = (
    f"{NET_SYSCTLS}/(?:{'|'.join(GLOBAL_SYSCTLS)}|ipv4/conf/[^/]+/(?:{'|'.join(INTERFACE_SYSCTLS)}))",
    " ".join(APT_COMMAND),
    *PACKAGE_LOGS,
)
"""The commands and files that these probes may read: see `declarations`."""
