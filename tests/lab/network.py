"""The network of a cluster: the supervisor's network namespace is the switch, with one bridge per
link.

A node gets a new namespace each time it is switched on, so that addresses, routes and firewall
rules do not survive, as on a real machine.
"""

from __future__ import annotations

import subprocess
from pathlib import Path

from .plan import SERVERS, Plan, four, six


def batch(commands: list[str], *, net: Path | None = None, force: bool = False) -> None:
    """Run ip(8) commands in a namespace, by default in this one."""
    enter = [] if net is None else ["nsenter", f"--net={net}"]
    options = ["-force"] if force else []
    subprocess.run(
        [*enter, "ip", *options, "-batch", "-"],
        input="\n".join(commands) + "\n",
        text=True,
        check=not force,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL if force else None,
    )


def port(name: str, link: int) -> str:
    """The name of a node's port on the switch."""
    return f"{name}e{link}"


def mac(address: str) -> str:
    """The MAC address of the interface with this IPv4 address. If it changed at a reboot, the other nodes
    would send their packets to the old one until their ARP caches expire."""
    return "02:00:" + ":".join(f"{int(part):02x}" for part in address.split("."))


def switch(plan: Plan) -> None:
    """Create the bridges. The first one also has the addresses of the time servers."""
    commands = ["link set lo up"]
    for link in range(plan.links):
        # Without its own MAC address, a bridge uses the lowest one of its ports. That would change when a
        # node is fenced, and the other nodes could not reach a client in the switch for seconds.
        address = mac(f"10.10.{link}.254")
        # No snooping: there is no router to query for multicast members.
        commands += [
            f"link add br{link} address {address}"
            " type bridge forward_delay 0 stp_state 0 mcast_snooping 0",
            f"link set br{link} up",
        ]
    commands += [f"address add {server}/24 dev br0" for server in SERVERS]
    batch(commands)


def plug(plan: Plan, name: str, net: Path) -> None:
    """A new namespace for a node, mounted at `net`, with a cable to each bridge."""
    subprocess.run(["unshare", f"--net={net}", "true"], check=True)
    outside: list[str] = []
    inside = ["link set lo up"]
    for link in range(plan.links):
        outside += [
            f"link add {port(name, link)} type veth"
            f" peer name eth{link} address {mac(four(name, link))} netns {net}",
            f"link set {port(name, link)} master br{link} up",
        ]
        inside.append(f"address add {four(name, link)}/24 brd + dev eth{link}")
        if plan.ip == 6:
            inside.append(f"address add {six(name, link)}/64 dev eth{link} nodad")
        inside.append(f"link set eth{link} up")
    batch(outside)
    batch(inside, net=net)


def unplug(plan: Plan, name: str, net: Path) -> None:
    """Remove the cables, and the namespace with its last process."""
    batch([f"link delete {port(name, link)}" for link in range(plan.links)], force=True)
    subprocess.run(["umount", str(net)], check=False, stderr=subprocess.DEVNULL)
