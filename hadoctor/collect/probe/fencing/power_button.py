"""Finds what systemd-logind does when the power button is pressed: its settings and its current state."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.config_files import CONFIG_ROOTS, drop_in_files
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.power_button import PowerKey

LOGIND_UNIT = "systemd-logind.service"
LOGIND_CONF = "systemd/logind.conf"
POWER_KEY_QUERY = (
    "busctl --auto-start=no get-property org.freedesktop.login1 /org/freedesktop/login1"
    " org.freedesktop.login1.Manager HandlePowerKey"
).split()
POWER_KEY_ACTIONS = frozenset(
    "ignore poweroff reboot halt kexec suspend hibernate hybrid-sleep suspend-then-hibernate sleep"
    " soft-reboot lock factory-reset".split()
)
"""The valid values of HandlePowerKey, which are case-sensitive. systemd-logind logs and ignores any other
value."""


def power_key(world: World) -> PowerKey | Unknown:
    shown = show_units(world, (LOGIND_UNIT,), ("ActiveState",))
    if isinstance(shown, Unknown):
        return shown
    active = shown.get(LOGIND_UNIT, {}).get("ActiveState") == "active"
    setting = PowerKey(logind_active=active)
    main = next(
        (path for path in _logind_conf_paths() if not isinstance(world.stat(path), Unknown)), None
    )
    for path in (*((main,) if main else ()), *drop_in_files(world, f"{LOGIND_CONF}.d")):
        data = world.read(path, 1 << 20)
        for line, action in read_power_key_actions(
            "" if isinstance(data, Unknown) else data.decode("latin-1")
        ):
            setting = PowerKey(action, path, line, active)
    # busctl prints the type of the property before its value: `s "poweroff"`.
    result = (
        run_checked(best_effort(world), *POWER_KEY_QUERY, required_text='s "')
        if active
        else Unknown("it is not running")
    )
    match = None if isinstance(result, Unknown) else re.fullmatch(r's "([\w-]+)"\s*', result.out)
    return setting._replace(running_action=match[1]) if match else setting


def _logind_conf_paths() -> tuple[str, ...]:
    """Returns the possible paths of logind.conf. The first one that exists is used."""
    return tuple(f"{top}/{LOGIND_CONF}" for top in CONFIG_ROOTS)


def read_power_key_actions(text: str) -> Iterator[tuple[str, str]]:
    """Yields the lines that set HandlePowerKey, with their values. See systemd.syntax(7)."""
    section = ""
    for line in text.replace("\\\n", " ").splitlines():
        line = line.strip()
        if line.startswith("["):
            section = line
        name, _, value = line.partition("=")
        if (
            section == "[Login]"
            and name.strip() == "HandlePowerKey"
            and value.strip() in POWER_KEY_ACTIONS
        ):
            yield line, value.strip()
