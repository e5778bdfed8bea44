"""Constructed logs, for the clusters and faults of which there is no recording.

The wordings follow the sources of corosync, Pacemaker, sbd and pve-ha-manager, and public logs.
Each function returns entries: the seconds after `START`, the node, and the message.
"""

import time

from hadoctor.diagnosis.history.run import build_history
from tests.diagnosis.history.log_folder import read_log_folder

START = 1_750_000_000
IDS = {"ash": 1, "elm": 2, "oak": 3}


def told(folder, *parts, only=IDS, ahead=None):
    """`ahead`: gives the error of a node's clock at a time."""
    for at, node, message in sorted((e for part in parts for e in part), key=lambda e: e[0]):
        if node in only:
            stamp = time.gmtime(START + at + (ahead(node, at) if ahead else 0))
            (folder / node).mkdir(exist_ok=True)
            with (folder / node / "journal.log").open("a") as log:
                log.write(f"{time.strftime('%Y-%m-%dT%H:%M:%S+0000', stamp)} {node} {message}\n")
    return build_history(read_log_folder(folder))


def say(at, nodes, *messages):
    return [(at, node, message) for node in nodes.split() for message in messages]


def _ids(nodes):
    return " ".join(str(IDS[node]) for node in nodes.split())


def ring(at, nodes, *, joined="", left="", quorate=True, orderly=False, pacemaker=True):
    name = f"{IDS[nodes.split()[0]]}.{at + 5000:x}"
    change = (joined and f" joined: {_ids(joined)}") + (left and f" left: {_ids(left)}")
    lines = [f"[TOTEM ] A new membership ({name}) was formed. Members{change}"]
    if left and not orderly:
        lines.append(f"[TOTEM ] Failed to receive the leave message. failed: {_ids(left)}")
    if not quorate:
        lines.append("[QUORUM] This node is within the non-primary component")
    lines.append(f"[QUORUM] Members[{len(nodes.split())}]: {_ids(nodes)}")
    found = say(at, nodes, *(f"corosync[80]:   {line}" for line in lines))
    for state, peers in (("lost", left), ("member", joined)) if pacemaker else ():
        for peer in peers.split():
            found += say(
                at, nodes, f"pacemaker-controld[9]:  notice: Node {peer} state is now {state}"
            )
    return found


def running(nodes="ash elm oak", **options):
    """The cluster has been formed long before."""
    return ring(-600, nodes, joined=nodes, **options)


def token(at, nodes):
    text = "A processor failed, forming new configuration: token timed out (3000ms), waiting 3600ms"
    return say(at, nodes, f"corosync[80]:   [TOTEM ] {text} for consensus.")


def lose(at, nodes, left, **options):
    """The connection ends at `at`, and the new ring is there 7 s later."""
    return token(at + 3, nodes) + ring(at + 7, nodes, left=left, **options)


def decide(at, node, target, reason="peer is no longer part of the cluster"):
    return say(
        at,
        node,
        f"pacemaker-schedulerd[8]:  warning: Cluster node {target} will be fenced: {reason}",
    ) + request(at, node, target)


def request(at, node, target, client="pacemaker-controld"):
    text = f"Client {client}.9 wants to fence (reboot) {target} using any device"
    return say(at, node, f"pacemaker-fenced[5]:  notice: {text}")


def result(at, nodes, target, outcome="OK (complete)", client="pacemaker-controld"):
    by = nodes.split()[0]
    text = f"Operation 'reboot' targeting {target} by {by} for {client}.9@{by}: {outcome}"
    return say(at, nodes, f"pacemaker-fenced[5]:  notice: {text}")


def fence(at, nodes, target, *reason):
    return decide(at, nodes.split()[0], target, *reason) + result(at + 2, nodes, target)


def start(at, node, others, **options):
    found = say(at, node, "corosync[80]:   [MAIN  ] Corosync Cluster Engine 3.1.7 starting up")
    found += ring(at, node, joined=node, pacemaker=False)
    everyone = " ".join(sorted([node, *others.split()]))
    rejoined = ring(at + 2, everyone, joined=node, **options) if others else []
    return found + [
        (when, where, text.replace(f"joined: {IDS[node]}", f"joined: {_ids(others)}"))
        if where == node
        else (when, where, text)
        for when, where, text in rejoined
    ]


def boot(at, node, others="", **options):
    kernel = say(at, node, "kernel: Linux version 6.8.12-9 (gcc 12.2.0) #1 SMP")
    return kernel + start(at + 10, node, others, **options)


def sudo(at, node, command):
    return say(at, node, f"sudo[7]:    alice : PWD=/ ; USER=root ; COMMAND=/usr/bin/{command}")


def stop(at, node):
    return say(at, node, "pacemakerd[4]:  notice: Shutting down Pacemaker") + say(
        at + 3, node, "corosync[80]:   [SERV  ] Unloading all Corosync service engines."
    )
