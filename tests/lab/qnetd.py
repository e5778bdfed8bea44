"""A quorum device server on a node outside the cluster, and its certificates."""

from __future__ import annotations

from collections.abc import Sequence

from .inside import PATH
from .node import Node

NET = "/etc/corosync/qdevice/net"
SERVER = "/etc/corosync/qnetd/nssdb"


def why_not() -> str | None:
    """The reason why it cannot run here, or None."""
    import shutil

    found = shutil.which("corosync-qnetd", path=PATH)
    return None if found else "corosync-qnetd is not installed"


def serve(node: Node) -> None:
    """Sets it up like the package does, because /etc/corosync is initially empty on the lab's
    nodes."""
    node.sh(
        "rm -rf /etc/corosync/qnetd; corosync-qnetd-certutil -i -G;"
        f" chgrp -R coroqnetd {SERVER}; systemctl restart corosync-qnetd",
        check=True,
        timeout=60,
    )


def certify(server: Node, cluster: str, nodes: Sequence[Node]) -> None:
    """Like `corosync-qdevice-net-certutil -Q`, but it copies the first node's database to the others:
    exporting the key and importing it take five seconds each."""
    first = nodes[0]
    _write(first, "/root/ca.crt", _read(server, f"{SERVER}/qnetd-cacert.crt"))
    first.sh(f"rm -rf {NET}/nssdb; corosync-qdevice-net-certutil -i -c /root/ca.crt", check=True)
    first.sh(f"corosync-qdevice-net-certutil -r -n {cluster}", check=True, timeout=60)
    _write(server, "/root/node.crq", _read(first, f"{NET}/nssdb/qdevice-net-node.crq"))
    server.sh(f"corosync-qnetd-certutil -s -c /root/node.crq -n {cluster}", check=True, timeout=60)
    signed = _read(server, f"{SERVER}/cluster-{cluster}.crt")
    _write(first, "/root/cluster.crt", signed)
    first.sh(
        f"certutil -d {NET}/nssdb -A -t u,u,u -n 'Cluster Cert' -i /root/cluster.crt", check=True
    )
    first.sh(f"tar -cf /root/nssdb.tar -C {NET} nssdb", check=True)
    for node in nodes[1:]:
        _write(node, "/root/nssdb.tar", _read(first, "/root/nssdb.tar"))
        node.sh(f"mkdir -p {NET}; tar -xf /root/nssdb.tar -C {NET}", check=True)


def _read(node: Node, path: str) -> str:
    """In base64, because these files are binary."""
    return node.run("base64", path, check=True).out


def _write(node: Node, path: str, text: str) -> None:
    node.run("sh", "-c", f"base64 -d > {path}", stdin=text, check=True)
