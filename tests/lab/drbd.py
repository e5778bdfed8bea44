"""Two virtual nodes on which Pacemaker runs DRBD, with a file system on the primary."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from . import cib_xml, cluster_files
from .node import Node
from .plan import Plan, four
from .polling import until
from .repository import download
from .virtual import booted_pair, on_each

RESOURCE = "r0"
MOUNT_POINT = "/srv/data"
SOUND = ("Connected", "Primary/Secondary", "UpToDate/UpToDate")
LIMIT = 600
"""Seconds."""
CONFIGURATION = f"""resource {RESOURCE} {{
    device /dev/drbd0;
    disk /dev/ram0;
    meta-disk internal;
    net {{ ping-timeout 90; timeout 90; socket-check-timeout 5; }}
    on n1 {{ address {four("n1", 0)}:7788; }}
    on n2 {{ address {four("n2", 0)}:7788; }}
}}
"""
"""The timeouts are long, because the clock of a busy node falls behind that of an idle one."""
PREPARE = f"""modprobe brd rd_nr=1 rd_size=16384
modprobe -a crc32c_generic drbd ext4
mkdir -p {MOUNT_POINT}
drbdadm create-md {RESOURCE}
drbdadm up {RESOURCE}
"""
FORMAT = f"""drbdadm wait-connect {RESOURCE}
drbdadm new-current-uuid --clear-bitmap {RESOURCE}/0
drbdadm primary {RESOURCE}
mkfs.ext4 -q /dev/drbd0
mount /dev/drbd0 {MOUNT_POINT}
"""
START = """systemctl start corosync
until corosync-quorumtool -s > /dev/null; do sleep 1; done
systemctl start pacemaker
"""
"""Without quorum, Pacemaker would first stop DRBD."""


@contextmanager
def pair(
    folder: Path,
    boot: Callable[[Path, Plan], AbstractContextManager[list[Node]]] = booted_pair,
    configuration: str = CONFIGURATION,
) -> Iterator[list[Node]]:
    """The primary and the secondary, connected and up to date."""
    packages = download(folder / "tools", "drbd-utils", "kmod")
    plan = Plan(full=True, pacemaker=True, fencing=False, token=10000)
    # By default, a busy node would hold the token for so long that the idle one misses it.
    corosync = cluster_files.corosync_conf(plan).replace("    token:", "    hold: 200\n    token:")
    files = {
        f"/etc/drbd.d/{RESOURCE}.res": configuration,
        "/etc/corosync/corosync.conf": corosync,
        "/var/lib/pacemaker/cib/cib.xml": _cib(),
    }
    with boot(folder, plan._replace(files=files)) as nodes:
        on_each(nodes, lambda node: _prepare(node, packages))
        nodes[0].run("sh", "-ec", FORMAT, check=True)
        on_each(nodes, lambda node: node.run("sh", "-ec", START, check=True))
        assert until(lambda: _is_running(nodes[0]), bool, LIMIT), nodes[0].sh("crm_mon -1rf")
        nodes[0].run("crm_resource", "--wait", "--timeout", f"{LIMIT}s", check=True)
        assert until(lambda: state(nodes[0]), lambda now: now == SOUND, LIMIT) == SOUND
        yield nodes


def state(node: Node) -> tuple[str, ...]:
    """What DRBD says about the connection, the roles and the disks."""
    script = f"for what in cstate role dstate; do drbdadm $what {RESOURCE}; done"
    return tuple(node.sh(script, check=True).out.split())


def unsent_kilobytes(node: Node) -> int:
    """How much of its data the peer lacks."""
    return int(node.read("/proc/drbd").partition("oos:")[2])


def _is_running(node: Node) -> bool:
    status = node.sh("sleep 1; crm_mon -1").out
    return "Unpromoted: [ n2 ]" in status and "Started n1" in status


def _prepare(node: Node, packages: list[Path]) -> None:
    for package in packages:
        unpack = f"dpkg-deb --fsys-tarfile '{package}' | tar -xC / --keep-directory-symlink"
        node.sh(unpack, check=True)
    node.run("sh", "-ec", PREPARE, check=True)


def _cib() -> str:
    timeouts = {"start": 240, "promote": 90, "demote": 90, "stop": 100, "monitor": 60}
    intervals = {"Promoted": 29, "Unpromoted": 31}
    drbd = cib_xml.primitive("drbd", "drbd", {"drbd_resource": RESOURCE}, timeouts, intervals)
    meta = {"promotable": "true", "notify": "true", "clone-max": 2, "promoted-max": 1}
    parameters = {"device": "/dev/drbd0", "directory": MOUNT_POINT, "fstype": "ext4"}
    timeouts = {"start": 60, "stop": 60, "monitor": 40}
    resources = cib_xml.clone("drbd", drbd.replace("heartbeat", "linbit"), meta)
    resources += cib_xml.primitive("files", "Filesystem", parameters, timeouts, {"": 60})
    constraints = (
        '<rsc_colocation id="files-with-drbd" rsc="files" with-rsc="drbd-clone"'
        ' with-rsc-role="Promoted" score="INFINITY"/>'
        '<rsc_order id="files-after-drbd" first="drbd-clone" first-action="promote" then="files"'
        ' then-action="start"/>'
    )
    no_fencing = '<nvpair id="no-fencing" name="stonith-enabled" value="false"/>'
    return (
        cluster_files.empty_cib(Plan())
        .replace("</cluster_property_set>", f"{no_fencing}</cluster_property_set>")
        .replace("<resources/>", f"<resources>{resources}</resources>")
        .replace("<constraints/>", f"<constraints>{constraints}</constraints>")
    )
