"""A beginner's cluster comes back for a user who only does what hadoctor says."""

from __future__ import annotations

import pytest

from .administrator import sh
from .cluster import Cluster
from .everyday import KNET
from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .layout import everywhere
from .mishaps import AWAIT_ELECTION, RELOAD, SAMPLE, START, STOP, edit, starts_after
from .obedient import InWords, obey
from .plan import FLOATING
from .services import NGINX, options
from .test_dormant_differences import boots, with_address
from .test_fix_without_ssh import WITHOUT_SSH, remove_two_node

__all__ = ["lab"]
pytestmark = pytest.mark.lab
PAIR = KNET | {"desk": True}
FIX = "hadoctor diagnose --fix"
NO_FENCING = "crm_attribute -n stonith-enabled -v false"
FORGET_CIB = "rm -f /var/lib/pacemaker/cib/* /var/lib/pacemaker/pengine/*"


def is_whole(cluster: Cluster) -> bool:
    return "Online: [ n1 n2 ]" in cluster["n1"].run("crm_mon", "-1").out


def serves(cluster: Cluster) -> bool:
    return is_whole(cluster) and cluster.desk.run("ping", "-c1", "-W1", FLOATING).code == 0


@pytest.mark.debian13(exhaustive=True)
def test_names_that_lead_to_the_loopback_address(lab: Lab) -> None:
    with lab.cluster(fencing=False, **PAIR) as cluster:
        everywhere(
            cluster, f"{STOP}; {FORGET_CIB}; " + edit(r"s/ring0_addr: 10.10.0./ring0_addr: n/")
        )
        for node in cluster.nodes:
            node.write("/etc/hosts", f"127.0.1.1 {node.name}\n{node.read('/etc/hosts')}")
        everywhere(cluster, f"{START}; {AWAIT_ELECTION}")
        one = cluster["n1"]
        sh(one, NO_FENCING, f"crm -F configure primitive VirtualIP IPaddr2 ip={FLOATING}")
        screens = obey(cluster, one, lambda: serves(cluster), policy=WITHOUT_SSH)
        kept = [one for one in screens if "only the resources of n1: VirtualIP" in one.accepted]
        assert any(
            screen.agreed_to("may .*replace the (cluster's )?configuration") for screen in kept
        )
        assert not any("is empty, but was edited" in screen.text for screen in screens)


@pytest.mark.exhaustive
def test_no_quorum_section(lab: Lab) -> None:
    with lab.cluster(**PAIR) as cluster:
        first_boots = boots(cluster)
        everywhere(cluster, "systemctl stop pacemaker")
        everywhere(cluster, f"{STOP}; " + edit("/^quorum {/,/^}/d"))
        everywhere(cluster, START)
        obey(cluster, cluster["n1"], lambda: serves(cluster))
        assert boots(cluster) == first_boots


@pytest.mark.exhaustive
def test_an_address_that_has_gone_during_maintenance(lab: Lab) -> None:
    cluster = lab.shared(**PAIR)
    node = cluster[with_address(cluster)[0]]
    sh(node, "crm_attribute -n maintenance-mode -v true", "crm_resource --wait")
    sh(node, f"ip address del {FLOATING}/24 dev eth0")
    obey(cluster, node, lambda: serves(cluster), policy=WITHOUT_SSH)


@pytest.mark.exhaustive
def test_a_missing_key(lab: Lab) -> None:
    cluster = lab.shared(**PAIR)
    one, two = cluster.nodes
    starts_after(f"rm {KEY}")(cluster, two)

    def copy_key(steps) -> None:
        key = one.run("base64", "-w0", KEY, check=True).out
        copy = f"echo {key} | base64 -d | install -m 400 /dev/stdin {steps['new']}"
        sh(two, copy, steps["check"], steps["install"])

    advice = InWords(
        rf"Copy {KEY} from n1, .*?to (?P<new>\S+) on n2, with owner root and mode 400\."
        r".*?(?P<check>test -s \S+) .*?has passed, on n2: (?P<install>mv \S+ \S+)",
        copy_key,
    )
    screens = obey(cluster, two, lambda: serves(cluster), advice, policy=WITHOUT_SSH, patience=5)
    assert not any("root@" in screen.text for screen in screens)


@pytest.mark.exhaustive
def test_a_missing_two_node(lab: Lab) -> None:
    cluster = lab.shared(**PAIR)
    one, two = cluster.nodes
    remove_two_node(cluster)

    def compare_and_reload(_) -> None:
        assert one.read(CONF) == two.read(CONF)
        sh(two, RELOAD)

    def has_two_node() -> bool:
        return "2Node" in one.run("corosync-quorumtool", "-s").out

    advice = InWords(
        f"next, on n1, .* you have run the repair on each node: .*{RELOAD}", compare_and_reload
    )
    obey(cluster, one, has_two_node, advice, first=FIX, policy=WITHOUT_SSH, patience=3)


@pytest.mark.exhaustive
def test_a_new_node_on_which_the_service_runs_already(lab: Lab) -> None:
    with lab.cluster(**options(NGINX) | {"links": 1, "fencing": False}) as cluster:
        one, two = cluster.nodes
        conf = one.read(CONF)
        everywhere(cluster, f"{STOP}; {FORGET_CIB}")
        for node in cluster.nodes:
            node.write(CONF, SAMPLE)
        everywhere(cluster, f"{START}; systemctl start nginx; {AWAIT_ELECTION}")
        sh(one, NO_FENCING, "crm -F configure primitive page systemd:nginx", "crm_resource --wait")
        for node in cluster.nodes:
            node.write(CONF, conf)
        screens = obey(cluster, one, lambda: is_whole(cluster), policy=WITHOUT_SSH, patience=5)
        assert 5 not in [screen.code for screen in screens]
        assert [node.run("pidof", "nginx").code for node in (one, two)].count(0) == 1


@pytest.mark.exhaustive
def test_an_address_with_a_wrong_nic(lab: Lab) -> None:
    with lab.cluster(**PAIR) as cluster:
        one = cluster["n1"]
        sh(one, "crm_resource -r vip -p target-role -v Stopped --meta", "crm_resource --wait")
        sh(one, "crm_resource -r vip -p nic -v ens192", "crm_resource -r vip -d target-role --meta")
        sh(one, "crm_resource --wait")
        remove = r"(crm_resource --resource=vip --delete-parameter=nic)"
        advice = InWords(remove, lambda words: sh(one, words[1]))
        obey(cluster, one, lambda: serves(cluster), advice, policy=WITHOUT_SSH, patience=10)


@pytest.mark.exhaustive
def test_a_start_after_an_unknown_name_was_corrected(lab: Lab) -> None:
    cluster = lab.shared(**PAIR)
    two = cluster["n2"]
    sound = two.read(CONF)
    sh(two, "cp /etc/hosts /root", "sed -i /n2/d /etc/hosts")
    starts_after(edit(f"s/ring0_addr: {two.address()}/ring0_addr: n2/"))(cluster, two)
    two.write(CONF, sound)
    try:
        obey(cluster, two, lambda: serves(cluster), policy=WITHOUT_SSH)
    finally:
        sh(two, "cp /root/hosts /etc")


@pytest.mark.exhaustive
def test_a_log_folder_that_is_missing_after_another_failed_start(lab: Lab) -> None:
    with lab.cluster(**PAIR) as cluster:
        two = cluster["n2"]
        sound = two.read(CONF)
        starts_after(edit("s/token: .*/token: 5s/"))(cluster, two)
        two.write(CONF, sound.replace("/var/log/corosync/", "/var/log/cluster/"))
        # The logs must keep the two attempts apart.
        sh(two, "sleep 10", START)
        screens = obey(cluster, two, lambda: serves(cluster), policy=WITHOUT_SSH)
        assert "/var/log/cluster" in screens[0].text
        assert "5s" not in screens[0].text
