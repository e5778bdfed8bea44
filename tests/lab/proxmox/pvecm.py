#!/usr/bin/python3
"""A stand-in for the cluster manager of Proxmox VE. The lab installs it as /usr/bin/pvecm.

It has `status`, `nodes`, `expected`, `delnode`, `add` and `updatecerts`, which refuse with the messages of
the real ones. Unlike the real `add`, this one asks for neither a password nor a fingerprint.
"""

from __future__ import annotations

import argparse
import itertools
import json
import os
import re
import socket
import subprocess
import sys
import time
from pathlib import Path
from typing import NoReturn

PVE = Path("/etc/pve")
SHARED = PVE / "corosync.conf"
LOCAL = Path("/etc/corosync/corosync.conf")
KEY = Path("/etc/corosync/authkey")
DATABASE = Path("/var/lib/pve-cluster/config.db")
NAME = socket.gethostname().partition(".")[0]
API_PORT = 8006
SPREADING = 1.5
"""The stand-in for pmxcfs needs up to this many seconds to bring a change to all nodes."""
NODE = re.compile(r"[ \t]*node\s*\{[^}]*\}\n")


class RefusalError(Exception):
    """The command changes nothing, and prints this message."""


def value(text: str, key: str, default: str = "") -> str:
    found = re.search(rf"^\s*{key}:\s*(\S+)", text, re.MULTILINE)
    return found[1] if found else default


def require_mount() -> None:
    if not (PVE / ".members").exists():
        failures = [f"ipcc_send_rec[{call}] failed: Connection refused" for call in (1, 2, 3)]
        print(*failures, sep="\n", file=sys.stderr)
        print("Unable to load access control list: Connection refused", file=sys.stderr)
        sys.exit(111)


def require_cluster() -> None:
    if not SHARED.exists():
        problem = f"Corosync config '{SHARED}' does not exist"
        raise RefusalError(f"Error: {problem} - is this node part of a cluster?")


def has_quorum() -> bool:
    return os.access(PVE, os.W_OK)


def require_quorum() -> None:
    if not has_quorum():
        raise RefusalError("cluster not ready - no quorum?")


def quorumtool(*arguments: str) -> NoReturn:
    sys.stdout.flush()
    os.execvp("corosync-quorumtool", ["corosync-quorumtool", *arguments])


def status() -> None:
    require_cluster()
    conf = SHARED.read_text()
    print("Cluster information\n-------------------")
    print("Name:            ", value(conf, "cluster_name"))
    print("Config Version:  ", value(conf, "config_version", "-1"))
    print("Transport:       ", value(conf, "transport", "knet"))
    print("Secure auth:     ", value(conf, "secauth", "off"))
    print()
    quorumtool("-siH")


def nodes() -> None:
    require_cluster()
    quorumtool("-l")


def expected(votes: str) -> None:
    require_cluster()
    code = subprocess.run(["corosync-quorumtool", "-e", votes]).returncode
    time.sleep(SPREADING)
    sys.exit(code)


def nodelist() -> dict[str, str]:
    """Returns the section of each node in the shared file, by its name."""
    return {value(section, "name"): section for section in NODE.findall(SHARED.read_text())}


def write_nodelist(sections: dict[str, str]) -> None:
    """Replaces the nodes in the shared file, and raises its version."""
    conf = NODE.sub("", SHARED.read_text())
    listed = "".join(section for _, section in sorted(sections.items()))
    conf = conf.replace("nodelist {\n", f"nodelist {{\n{listed}")
    version = int(value(conf, "config_version")) + 1
    new = PVE / "corosync.conf.new"
    new.write_text(re.sub(r"config_version:.*", f"config_version: {version}", conf))
    new.rename(SHARED)
    time.sleep(SPREADING)


def delnode(node: str) -> None:
    if node == NAME:
        raise RefusalError("Cannot delete myself from cluster!")
    require_quorum()
    sections = nodelist()
    names = [name for name, one in sections.items() if node in (name, value(one, "ring0_addr"))]
    if not names:
        raise RefusalError(f"Node/IP: {node} is not a known host of the cluster.")
    subprocess.run(["corosync-cfgtool", "-k", value(sections.pop(names[0]), "nodeid")])
    write_nodelist(sections)


def add_to_nodelist(name: str, address: str, force: bool) -> None:
    require_quorum()
    require_cluster()
    sections = nodelist()
    if name in sections and not force:
        raise RefusalError(f"can't add existing node '{name}'")
    old = sections.pop(name, "")
    for other, section in sections.items():
        if value(section, "ring0_addr") == address:
            raise RefusalError(
                f"corosync: address '{address}' already used on link ring0_addr by node '{other}'"
            )
    taken = {value(section, "nodeid") for section in sections.values()}
    free = next(number for number in map(str, itertools.count(1)) if number not in taken)
    sections[name] = (
        f"  node {{\n    name: {name}\n    nodeid: {value(old, 'nodeid', free)}\n"
        f"    quorum_votes: 1\n    ring0_addr: {address}\n  }}\n"
    )
    write_nodelist(sections)


def answer_join() -> None:
    """Answers one request of `add` on a member, as pveproxy does. systemd connects the socket."""
    try:
        add_to_nodelist(**json.loads(input()))
    except RefusalError as refusal:
        print(json.dumps({"error": str(refusal)}))
    else:
        print(json.dumps({"conf": SHARED.read_text(), "key": KEY.read_bytes().hex()}))


def require_joinable(force: bool) -> None:
    guests = [*PVE.glob("nodes/*/qemu-server/*.conf"), *PVE.glob("nodes/*/lxc/*.conf")]
    is_running = subprocess.run(["corosync-quorumtool", "-l"], capture_output=True).returncode == 0
    checks = {
        f"authentication key '{KEY}' already exists": KEY.exists(),
        f"cluster config '{SHARED}' already exists": SHARED.exists(),
        "this host already contains virtual guests": bool(guests),
        "corosync is already running, is this node already in a cluster?!": is_running,
    }
    errors = [f"* {message}" for message, applies in checks.items() if applies]
    if not errors:
        return
    print("detected the following error(s):", *errors, sep="\n", file=sys.stderr)
    if not force:
        raise RefusalError("Check if node may join a cluster failed!")
    print("\nWARNING : detected error but forced to continue!\n", file=sys.stderr)


def request_join(member: str, address: str, force: bool) -> dict[str, str]:
    request = {"name": NAME, "address": address, "force": force}
    try:
        with socket.create_connection((member, API_PORT), timeout=30) as connection:
            connection.sendall(json.dumps(request).encode() + b"\n")
            answer = json.load(connection.makefile())
    except (OSError, ValueError) as error:
        raise RefusalError(f"500 Can't connect to {member}:{API_PORT} ({error})") from None
    if "error" in answer:
        problem = f"An error occurred on the cluster node: {answer['error']}"
        raise RefusalError(f"{problem}\nCluster join aborted!")
    return answer


def add(member: str, link0: str | None, force: bool, use_ssh: bool, **_: object) -> None:
    """Joins the cluster of a member. This node's own /etc/pve is lost."""
    require_joinable(force)
    print(f"Establishing API connection with host '{member}'")
    print("Request addition of this node")
    # Over ssh, the real one always replaces an entry with the same name.
    answer = request_join(member, link0 or socket.gethostbyname(NAME), force or use_ssh)
    print("Join request OK, finishing setup locally")
    KEY.unlink(missing_ok=True)
    KEY.write_bytes(bytes.fromhex(answer["key"]))
    KEY.chmod(0o644)
    LOCAL.write_text(answer["conf"])
    print("stopping pve-cluster service")
    subprocess.run(["systemctl", "stop", "pve-cluster"], check=True)
    backup = DATABASE.parent / "backup" / f"config-{time.time():.0f}.db"
    print(f"backup old database to '{backup}'")
    backup.parent.mkdir(exist_ok=True)
    DATABASE.rename(backup)
    subprocess.run(["systemctl", "start", "corosync", "pve-cluster"], check=True)
    print("waiting for quorum...", end="", flush=True)
    while not has_quorum():
        time.sleep(0.5)
    print("OK")
    updatecerts()
    print(f"successfully added node '{NAME}' to cluster.")


def updatecerts(**_: object) -> None:
    """Creates this node's folders, and publishes its host key and root's key."""
    if not has_quorum():
        raise RefusalError("no quorum - unable to update files")
    own = PVE / "nodes" / NAME
    for folder in (PVE / "priv", own / "lxc", own / "priv", own / "qemu-server"):
        folder.mkdir(parents=True, exist_ok=True)
    kind, host_key, *_ = Path("/etc/ssh/ssh_host_ed25519_key.pub").read_text().split()
    (own / "ssh_known_hosts").write_text(f"{NAME} {kind} {host_key}")
    with (PVE / "priv/authorized_keys").open("a") as keys:
        keys.write(Path("/root/.ssh/id_ed25519.pub").read_text())
    time.sleep(SPREADING)


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="pvecm")
    commands = made.add_subparsers(required=True)

    def command(function: object, name: str) -> argparse.ArgumentParser:
        one = commands.add_parser(name)
        one.set_defaults(function=function)
        return one

    command(status, "status")
    command(nodes, "nodes")
    command(expected, "expected").add_argument("votes")
    command(delnode, "delnode").add_argument("node")
    command(updatecerts, "updatecerts").add_argument("--force", action="store_true")
    command(answer_join, "answer-join")
    join = command(add, "add")
    join.add_argument("member")
    join.add_argument("--link0")
    join.add_argument("--fingerprint")
    join.add_argument("--force", action="store_true")
    join.add_argument("--use_ssh", action="store_true")
    return made


def main() -> None:
    options = vars(parser().parse_args())
    require_mount()
    function = options.pop("function")
    try:
        function(**options)
    except RefusalError as refusal:
        sys.stdout.flush()
        print(refusal, file=sys.stderr)
        # The real `add` works in a task of its own, whose failure does not reach the exit code.
        sys.exit(0 if function is add else 255)


if __name__ == "__main__":
    main()
