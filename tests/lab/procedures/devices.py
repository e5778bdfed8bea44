"""Procedures that need more than the nodes: a quorum device, or an SBD disk."""

from ..qnetd import NET
from ..repairs import SBD, SBD_DISK
from .case import Case

QUORUM = (
    Case(
        "plan.planners.quorum_device.reconnect_qnetd",
        "restore the vote of the quorum device",
        "ssh root@10.10.0.3 systemctl stop corosync-qnetd",
        told={"corosync-qnetd-tool": "ssh root@10.10.0.3 systemctl start corosync-qnetd"},
    ),
    Case(
        "plan.planners.quorum_device.get_certificates",
        "get the certificates for the quorum device",
        f"rm -r {NET}/nssdb; systemctl restart corosync-qdevice",
        fails=("certutil",),
    ),
)
_SETTINGS = "printf 'SBD_WATCHDOG_DEV=/dev/null\\nSBD_OPTS=-R\\n' >> /etc/default/sbd"
"""No node has a watchdog; sbd can be told to work without one."""
_FILE = "/etc/default/sbd"
_AGAIN = "systemctl stop pacemaker corosync; systemctl start pacemaker"
DISK = (
    Case(
        "plan.planners.sbd.enable_sbd",
        "start sbd together with corosync",
        f"{SBD.inject}; {_SETTINGS}; systemctl mask sbd",
        ("unmask",),
        check="systemctl is-active sbd",
    ),
    Case(
        "plan.planners.sbd_timeouts.correct_headers",
        "correct the timeouts on the SBD disks",
        f"sbd -d {SBD_DISK} -1 15 -4 20 create; sbd -d {SBD_DISK} allocate n2;"
        f" {SBD.inject}; {_SETTINGS}; systemctl enable sbd; {_AGAIN}",
        ("sbd -d",),
        check=f"sbd -d {SBD_DISK} dump | grep 'msgwait.*30'",
        peers=("processes",),
    ),
    Case(
        "plan.planners.sbd.initialize_disks",
        "initialize the SBD disk",
        f"{SBD.inject}; {_SETTINGS}; systemctl enable sbd;"
        f" dd if=/dev/zero of={SBD_DISK} count=8 conv=fsync",
        ("sbd -d",),
        check=f"sbd -d {SBD_DISK} dump | grep 'msgwait.*30'",
        fails=("lsblk",),
        peers=("processes",),
    ),
    Case(
        "plan.planners.sbd_timeouts.raise_sbd_setting",
        "raise SBD_DELAY_START to 3 s on all nodes",
        f"{SBD.inject}; echo SBD_DELAY_START=2 >> {_FILE}; scp {_FILE} root@n2:{_FILE}",
        check=f"ssh root@n2 grep -x SBD_DELAY_START=3 {_FILE}",
        peers=(f"file {_FILE}",),
        options=("--select", "FEN054"),
    ),
    Case(
        "plan.planners.sbd_timeouts.raise_properties",
        "raise stonith-timeout for SBD",
        f"sbd -d {SBD_DISK} -1 40 -4 80 create; {SBD.inject}",
        check="crm_attribute --name stonith-timeout --query --quiet | grep -x 96s",
        options=("--select", "FEN017"),
    ),
)
