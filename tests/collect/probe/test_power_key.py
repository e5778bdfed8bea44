"""The effect of the power key, from the files of systemd-logind; and softdog at the next boot."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.fencing.power_button import (
    LOGIND_CONF,
    POWER_KEY_QUERY,
    power_key,
    read_power_key_actions,
)
from hadoctor.collect.probe.fencing.watchdog import softdog
from hadoctor.facts.node.power_button import PowerKey
from hadoctor.facts.node.watchdog import Softdog

from .test_clock import SYSTEMD
from .test_only_reads import ACTIVE, LOGIND
from .worlds import world

MAIN = f"/etc/{LOGIND_CONF}"
TOPS = ("/etc", "/run", "/usr/lib")


@pytest.mark.parametrize(
    ("text", "actions"),
    [
        ("[Login]\nHandlePowerKey=ignore\n", ["ignore"]),
        ("[Login]\n  HandlePowerKey = halt \nHandlePowerKey=reboot\n", ["halt", "reboot"]),
        ("[Login]\nHandlePowerKey=\\\nreboot\n", ["reboot"]),
        ("HandlePowerKey=ignore\n", []),
        ("[Logon]\nHandlePowerKey=ignore\n", []),
        ("[Login]\n#HandlePowerKey=ignore\nHandlePowerKeyLongPress=ignore\n", []),
        ("[Login]\nHandlePowerKey=\nHandlePowerKey=Ignore\nHandlePowerKey='ignore'\n", []),
    ],
)
def test_lines(text: str, actions: list[str]) -> None:
    """Results of systemd-logind 252 over D-Bus for each of these lines."""
    assert [action for _, action in read_power_key_actions(text)] == actions


def asked(files: dict[str, str], running: str = "") -> PowerKey:
    folders = {
        f"{top}/{LOGIND_CONF}.d": tuple(
            sorted(p.rpartition("/")[2] for p in files if p.startswith(f"{top}/{LOGIND_CONF}.d/"))
        )
        for top in TOPS
    }
    said = {" ".join(POWER_KEY_QUERY): f's "{running}"\n'} if running else {}
    found = power_key(world(files, {LOGIND: ACTIVE, **said}, folders, SYSTEMD))
    assert isinstance(found, PowerKey)
    return found


def test_the_last_file_counts_and_the_first_folder() -> None:
    ignore, halt = "[Login]\nHandlePowerKey=ignore\n", "[Login]\nHandlePowerKey=halt\n"
    assert asked({}) == PowerKey()
    assert asked({MAIN: ignore}, "ignore") == PowerKey(
        "ignore", MAIN, "HandlePowerKey=ignore", running_action="ignore"
    )
    late, early = f"/usr/lib/{LOGIND_CONF}.d/60.conf", f"/etc/{LOGIND_CONF}.d/50.conf"
    assert asked({MAIN: halt, late: ignore, early: halt}).origin == late
    masked = f"/etc/{LOGIND_CONF}.d/60.conf"
    assert asked({MAIN: halt, late: ignore, masked: "", early: halt}).origin == early
    assert asked({MAIN: halt, f"/etc/{LOGIND_CONF}.d/60.conf.bak": ignore}).action == "halt"


@pytest.mark.parametrize(
    ("files", "found"),
    [
        ({}, Softdog(True)),
        ({"/etc/modules-load.d/a.conf": "# softdog\n;softdog\nloop\n"}, Softdog(True)),
        (
            {"/etc/modules-load.d/a.conf": "loop\n softdog \n"},
            Softdog(True, "/etc/modules-load.d/a.conf"),
        ),
        (
            {"/usr/lib/modules-load.d/a.conf": "softdog\n", "/etc/modules-load.d/a.conf": ""},
            Softdog(True),
        ),
        (
            {"/proc/cmdline": "quiet rd.modules-load=loop,softdog\n"},
            Softdog(True, "/proc/cmdline"),
        ),
        (
            {"/usr/lib/modprobe.d/b.conf": "blacklist  softdog\n"},
            Softdog(True, "", "/usr/lib/modprobe.d/b.conf"),
        ),
    ],
)
def test_softdog(files: dict[str, str], found: Softdog) -> None:
    folders: dict[str, tuple[str, ...]] = {}
    for path in files:
        folder, _, name = path.rpartition("/")
        folders[folder] = (*folders.get(folder, ()), name)
    modules = {"/proc/modules": "loop 1 0 - Live 0x0\nsoftdog 16384 0 - Live 0x0\n"}
    assert softdog(world({**files, **modules}, folders=folders)) == found
    assert (
        softdog(world({**files, "/proc/modules": "softdogs 1 0\n"}, folders=folders)) == Softdog()
    )
