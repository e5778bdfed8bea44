"""Finds what the guest agent of Google Cloud does, from its files and the kernel. The metadata server is
not asked."""

from __future__ import annotations

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.config_files import decode_lines, parse_ini
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.identity.host import cloud
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.routing import GuestAgent, NetworkRoute
from hadoctor.model.cloud_platforms import GUEST_AGENT_FILE

GUEST_AGENT_PROGRAMS = ("/usr/bin/google_guest_agent", "/usr/bin/google_guest_agent_manager")
GUEST_AGENT_ROUTES = "ip -4 route show table local proto 66"
"""The command that lists the agent's routes, which it marks with protocol 66."""
_FALSE_WORDS = frozenset(("0", "f", "false", "n", "no", "off"))


def guest_agent(world: World) -> GuestAgent | Unknown:
    if cloud(best_effort(world)) != "gcp":
        return GuestAgent()
    installed = not all(isinstance(state, Unknown) for state in world.stats(GUEST_AGENT_PROGRAMS))
    # The agent's manual and its source disagree on which file wins, so any of them may turn it off.
    files = world.reads([GUEST_AGENT_FILE + end for end in ("", ".distro", ".template")], 1 << 16)
    result = run_checked(world, *GUEST_AGENT_ROUTES.split(), required_text="local ")
    if isinstance(result, Unknown):
        return result
    # A line is `local ADDRESS dev INTERFACE …`.
    rows = (line.split() for line in result.out.splitlines())
    return GuestAgent(
        installed and not any(_is_forwarding_off(parse_ini(decode_lines(data))) for data in files),
        tuple(NetworkRoute(row[1], row[3]) for row in rows if row[2:3] == ["dev"] and row[3:]),
    )


def _is_forwarding_off(sections: dict[str, dict[str, str]]) -> bool:
    def is_off(section: str, key: str) -> bool:
        value = sections.get(section, {}).get(key, "")
        return value.partition("#")[0].strip().lower() in _FALSE_WORDS

    return (
        is_off("networkinterfaces", "ip_forwarding")
        or is_off("daemons", "network_daemon")
        or (
            "disable" in sections.get("addressmanager", {})
            and not is_off("addressmanager", "disable")
        )
    )
