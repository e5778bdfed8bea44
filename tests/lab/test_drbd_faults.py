"""The printed steps cure three faults of a real DRBD in which no action fails. The files are the judge."""

import json
import re

import pytest

from . import drbd, user_mode
from .polling import until

pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]

LIMIT = 120
CONFIGURATION_FILE = f"/etc/drbd.d/{drbd.RESOURCE}.res"
SECRET = "Xk7-shared-9q"
AUTHENTICATED = drbd.CONFIGURATION.replace(
    "net {", f'net {{ cram-hmac-alg sha1; shared-secret "{SECRET}";'
)
WITHOUT_UNFENCING = AUTHENTICATED.replace(
    "    net {",
    """    disk { fencing resource-only; }
    handlers { fence-peer "/usr/lib/drbd/crm-fence-peer.sh"; }
    net {""",
)
ONLY_COROSYNC = """iptables-legacy -A INPUT -i lo -j ACCEPT
iptables-legacy -A INPUT -p udp --dport 5405 -j ACCEPT
iptables-legacy -P INPUT DROP
"""
WRITE_ON_SECONDARY = f"""drbdadm primary {drbd.RESOURCE}
mount /dev/drbd0 /mnt
date > /mnt/$0
umount /mnt
drbdadm secondary {drbd.RESOURCE}
"""


def test_the_printed_steps_keep_the_right_files(tmp_path):
    with drbd.pair(tmp_path, user_mode.booted_pair, AUTHENTICATED) as (n1, n2):
        join_with_a_closed_port(n1, n2)
        assert files_after_move(n2) == {"while-away"}
        leave_a_constraint(n2, n1)
        assert files_after_move(n1) == {"while-away", "while-fenced"}

        split_brain(n1, n2, "first")
        assert "first-on-n2" in keep_data_of(n1, n2)
        kept = {"while-away", "while-fenced", "first-on-n1"}
        assert files_after_move(n2) == kept
        # This time, the user keeps the data of the secondary.
        split_brain(n2, n1, "second")
        assert "second-on-n2" in keep_data_of(n1, n2)
        assert files_after_move(n1) == kept | {"second-on-n1"}

        # The kernel's log still has both split brains.
        n2.run("drbdadm", "disconnect", drbd.RESOURCE, check=True)
        advice = fix(n2, "RUN051")
        assert advice.startswith("if it is a split brain")
        n2.sh(advice.rpartition(": ")[2], check=True)
        wait_in_sync(n1)


def join_with_a_closed_port(primary, away):
    away.sh("systemctl stop pacemaker corosync", check=True)
    away.run("sh", "-ec", ONLY_COROSYNC, check=True)
    write(primary, "while-away")
    away.sh(fix(away, "RUN052").partition(": ")[2], check=True)
    away.run("sh", "-ec", drbd.START, check=True)
    wait_in_sync(primary)


def leave_a_constraint(primary, secondary):
    configure(primary, WITHOUT_UNFENCING)
    secondary.run("drbdadm", "disconnect", "--force", drbd.RESOURCE, check=True)
    assert until(lambda: has_fence(primary), bool, LIMIT)
    write(primary, "while-fenced")
    assert "RUN440" not in fixes(primary), "the constraint is still valid"
    secondary.run("drbdadm", "connect", drbd.RESOURCE, check=True)
    wait_in_sync(primary)
    configure(primary, AUTHENTICATED)
    assert has_fence(primary)
    primary.sh(fix(primary, "RUN440").partition(": ")[2], check=True)


def split_brain(primary, secondary, name):
    # Pacemaker must not notice the second primary.
    primary.sh(
        "crm_attribute --name maintenance-mode --update true; crm_resource --wait", check=True
    )
    secondary.run("drbdadm", "disconnect", drbd.RESOURCE, check=True)
    write(primary, f"{name}-on-{primary.name}")
    secondary.run("sh", "-ec", WRITE_ON_SECONDARY, f"{name}-on-{secondary.name}", check=True)
    for node in primary, secondary:
        node.sh("dmesg --clear; drbdadm connect all")
    assert until(lambda: has_noticed(primary) or has_noticed(secondary), bool, LIMIT)
    primary.sh("crm_attribute --name maintenance-mode --delete; crm_resource --wait", check=True)


def keep_data_of(kept, lost):
    """Follows the steps, and returns the files in the saved copy."""
    advice = fix(kept if has_noticed(kept) else lost, "RUN051")
    assert advice.startswith("choose whose data to keep, and first back up the other copy")
    disk = re.search(r"drbdadm sh-ll-dev \w+", advice)[0]
    lost.sh(f"sync; dd if=$({disk}) of=/root/saved iflag=direct bs=1M", check=True)
    (way,) = (way for way in advice.split("; or else ") if f"data on {kept.name}," in way)
    for step in way.partition(f"only on {lost.name}: ")[2].split("; then "):
        place, _, command = step.partition(": ")
        if place == "once they are connected":
            wait_in_sync(kept)
        # A node that is waiting for its peer refuses a further `connect`.
        (kept if place.endswith(kept.name) else lost).sh(command)
    wait_in_sync(kept)
    listing = "modprobe loop; mount -t ext4 -o loop /root/saved /mnt; ls /mnt; umount /mnt"
    return lost.run("sh", "-ec", listing, check=True).out.split()


def fixes(node):
    done = node.hadoctor("diagnose", "--select", "RUN05,RUN440", "--format", "json")
    assert SECRET not in done.out + done.err
    report = json.loads(done.out)
    assert "--discard-my-data" not in json.dumps(report["short_report"]["next"])
    findings = reversed(report["findings"])
    return {item["code"]: item["fix"]["title"] for item in findings if item["fix"]}


def fix(node, code):
    """On a busy machine, a probe can run out of time."""
    return until(lambda: fixes(node), lambda found: code in found, LIMIT)[code]


def files_after_move(target):
    wait_in_sync(target)
    target.sh(
        "crm_resource --wait; crm_resource --clear --resource files;"
        f" crm_resource --move --resource files --node {target.name}"
    )
    mounted = f"sleep 1; findmnt {drbd.MOUNT_POINT}"
    assert until(lambda: target.sh(mounted).out, bool, LIMIT), target.sh("crm_mon -1rf").out
    target.sh("crm_resource --wait", check=True)
    return {*target.run("ls", drbd.MOUNT_POINT, check=True).out.split()} - {"lost+found"}


def wait_in_sync(node):
    pattern = "cs:Connected .* ds:UpToDate/UpToDate"
    state = until(lambda: node.read("/proc/drbd"), lambda text: re.search(pattern, text), LIMIT)
    assert re.search(pattern, state), state + node.sh("dmesg | tail -n 30; crm_mon -1rf").out


def write(node, name):
    node.sh(f"date > {drbd.MOUNT_POINT}/{name}; sync", check=True)


def configure(node, text):
    node.write(CONFIGURATION_FILE, text)
    node.run("drbdadm", "adjust", drbd.RESOURCE, check=True)


def has_fence(node):
    return "drbd-fence-by-handler" in node.run("cibadmin", "--query", "--scope", "constraints").out


def has_noticed(node):
    return "Split-Brain detected but unresolved" in node.run("dmesg").out
