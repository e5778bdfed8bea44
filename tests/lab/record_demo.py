"""Records the outage of the tour in the lab. As root: python -m tests.lab.record_demo fixtures/demo"""

from __future__ import annotations

import gzip
import sys
import time
from pathlib import Path

from .cluster import CHECKOUT, Cluster
from .cluster_files import corosync_conf
from .plan import Plan
from .services import LIMIT, NGINX, options
from .test_account import JOURNAL
from .test_remote import wait_for_sshd

CORRECT = corosync_conf(Plan(links=2, full=True, token=3000))
MISSPELT = CORRECT.replace("ring1_addr", "ring1_adr")
FIREWALL = """\
table inet filter {
    chain input {
        type filter hook input priority filter;
        iifname "eth0" udp dport 5405 drop comment "hardening"
    }
}
"""
LOGS = {
    "journal.log": "journalctl --no-pager -o short-iso-precise",
    "pacemaker.log": "cat /var/log/pacemaker/pacemaker.log",
}
QUIET = 20
"""Seconds between the set-up and the outage, so that the logs keep them apart."""
OUTAGE = 60
"""Seconds for the fencing, the reboot and the failed start."""


def save_facts(cluster: Cluster, folder: Path) -> None:
    wait_for_sshd(cluster.nodes)
    remote = f"/root/{folder.name}"
    done = cluster.desk.hadoctor("show", "facts", "--on", "n2", "-o", remote)
    assert done.code == 0, done
    folder.mkdir(parents=True, exist_ok=True)
    for name in cluster.plan.names:
        # The lab mounts the checkout on its nodes.
        text = cluster.desk.read(f"{remote}/{name}.json").replace(str(CHECKOUT), "/opt/hadoctor")
        (folder / f"{name}.json").write_text(text)


def save_logs(cluster: Cluster, folder: Path) -> None:
    for node in cluster.nodes:
        (folder / node.name).mkdir(parents=True, exist_ok=True)
        for name, command in LOGS.items():
            text = node.sh(command, check=True).out
            (folder / node.name / f"{name}.gz").write_bytes(gzip.compress(text.encode(), mtime=0))


def record(cluster: Cluster, folder: Path) -> None:
    active, standby = cluster.nodes
    assert NGINX.active(cluster) is active
    # With the longer delay, the standby is the node that survives the split.
    standby.sh("crm_resource -r fence-n1 -d pcmk_delay_base", check=True, timeout=LIMIT)
    standby.sh("crm_resource -r fence-n2 -p pcmk_delay_base -v 15s", check=True, timeout=LIMIT)
    standby.sh(
        f"sed -i s/worker_connections/worker_conections/ {NGINX.config}", check=True, timeout=LIMIT
    )
    time.sleep(QUIET)
    save_facts(cluster, folder / "before")
    assert NGINX.answers(cluster)

    active.write("/etc/nftables.conf", FIREWALL)
    active.sh("systemctl enable --now nftables", check=True, timeout=LIMIT)
    time.sleep(OUTAGE)
    assert not NGINX.answers(cluster)
    save_facts(cluster, folder / "facts")
    save_logs(cluster, folder / "logs")
    (folder / "cluster.crm").write_text(standby.sh("crm configure show", timeout=LIMIT).out)
    (folder / "corosync.conf").write_text(standby.read("/etc/corosync/corosync.conf"))
    (folder / "new.conf").write_text(CORRECT)


if __name__ == "__main__":
    plan = Plan(**options(NGINX), files={"/etc/corosync/corosync.conf": MISSPELT, **JOURNAL})
    # The lab would wait for the second link, which the typo has removed.
    with Cluster(plan._replace(links=1)) as running:
        record(running, Path(sys.argv[1]))
