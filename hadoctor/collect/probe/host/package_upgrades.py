"""Finds whether the host upgrades its packages automatically, and whether the cluster's are excluded."""

from __future__ import annotations

import re
from collections.abc import Iterable
from fnmatch import fnmatchcase

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.systemd.show import show_units, starts_at_boot
from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.automatic_upgrades import Upgrades
from hadoctor.model.distributions import (
    DNF_AUTOMATIC,
    OS_UPDATE,
    UNATTENDED_UPGRADES,
    YAST_UPDATE,
    from_all_distributions,
)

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
