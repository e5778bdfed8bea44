"""The action of systemd-logind when the power button is pressed: its settings and its current state."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.power_key import PowerKey
from hadoctor.probe.dropins import FOLDERS, files
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask
from hadoctor.probe.systemctl import show
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

UNIT = "systemd-logind.service"
CONF = "systemd/logind.conf"
ASK = (
    "busctl --auto-start=no get-property org.freedesktop.login1 /org/freedesktop/login1"
    " org.freedesktop.login1.Manager HandlePowerKey"
).split()
ACTIONS = frozenset(
    "ignore poweroff reboot halt kexec suspend hibernate hybrid-sleep suspend-then-hibernate sleep"
    " soft-reboot lock factory-reset".split()
)
"""systemd-logind ignores all other words, and these in upper case, and only logs them."""


def power_key(world: World) -> PowerKey | Unknown:
    shown = show(world, (UNIT,), ("ActiveState",))
    if isinstance(shown, Unknown):
        return shown
    active = shown.get(UNIT, {}).get("ActiveState") == "active"
    found = PowerKey(active=active)
    main = next((p for p in _main() if not isinstance(world.stat(p), Unknown)), None)
    for path in (*((main,) if main else ()), *files(world, f"{CONF}.d")):
        data = world.read(path, 1 << 20)
        for line, action in read_actions(
            "" if isinstance(data, Unknown) else data.decode("latin-1")
        ):
            found = PowerKey(action, path, line, active)
    ran = ask(optional(world), *ASK, having='s "') if active else Unknown("it is not running")
    said = None if isinstance(ran, Unknown) else re.fullmatch(r's "([\w-]+)"\s*', ran.out)
    return found._replace(running=said[1]) if said else found


def _main() -> tuple[str, ...]:
    """The main file is the first one that exists."""
    return tuple(f"{top}/{CONF}" for top in FOLDERS)


def read_actions(text: str) -> Iterator[tuple[str, str]]:
    """The lines that set HandlePowerKey, with their values; systemd.syntax(7)."""
    section = ""
    for line in text.replace("\\\n", " ").splitlines():
        line = line.strip()
        if line.startswith("["):
            section = line
        name, _, value = line.partition("=")
        if section == "[Login]" and name.strip() == "HandlePowerKey" and value.strip() in ACTIONS:
            yield line, value.strip()


READS = (" ".join(ASK), f"/{CONF}.*")
PROBES = (
    Probe(PowerKey, "power key", power_key, in_bundle=lambda world: world.stat(f"/etc/{CONF}")),
)
