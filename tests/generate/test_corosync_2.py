"""Files for SLES 15 and its corosync 2.4, and combinations that no release can run."""

import subprocess
import sys

import pytest

from hadoctor.collect.inputs.files import subjects_at_paths
from hadoctor.generate.ask import ask_all
from hadoctor.generate.files import generate
from hadoctor.generate.from_existing import describe_existing_cluster
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.reading.values import DescriptionError
from hadoctor.generate.toml_text import to_toml
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.worlds import world
from tests.daemon import available
from tests.daemon.oracle import Oracle
from tests.distributions import Constructed, differences
from tests.generated import rounds

from .descriptions import sound
from .test_workloads import files
from .workloads import PLATFORMS, described, text

SLES_15 = {"distribution": "sles15"}
SEEDS = range(rounds(8))


def for_corosync_2(seed):
    data = sound(seed)
    data["cluster"]["transport"] = ("udpu", "udp")[seed % 2]
    if seed % 5 == 0:
        data["cluster"]["encryption"] = False
    for node in data["nodes"]:
        del node["addresses"][2:]
    return read_description(to_toml(data | {"versions": {"corosync": "2.4"}}))


@pytest.mark.sweep
@pytest.mark.parametrize("seed", SEEDS)
def test_no_rule_finds_anything(seed):
    cluster = for_corosync_2(seed)
    made = files(cluster)
    assert ("rrp_mode: passive" in made["corosync.conf"]) == (cluster.link_count == 2)
    assert ("crypto_cipher: aes256" in made["corosync.conf"]) == cluster.encrypted
    assert "corosync-cfgtool -n" not in made["README.md"]


@pytest.mark.real
@pytest.mark.skipif("2.4" not in available.prefixes(), reason="needs a build of corosync 2.4")
def test_the_real_daemon_starts():
    available.require()
    with Oracle(prefix=available.prefixes()["2.4"]) as oracle:
        for cluster in map(for_corosync_2, SEEDS):
            conf = generate(cluster).files["corosync.conf"]
            own = [str(one) for one in cluster.nodes[0].addresses]
            ran = oracle.start(conf, own)
            assert ran.started, (conf, ran)
            assert f"totem.interface.{len(own) - 1}.bindnetaddr" in ran.cmap, (conf, ran)


@pytest.mark.sweep
@pytest.mark.parametrize("platform", PLATFORMS)
@pytest.mark.parametrize("kind", ["hana", "hana-classic", "s4hana"])
def test_sap(kind, platform):
    made = files(described(kind, platform, host=SLES_15))
    assert "transport: udpu\n" in made["corosync.conf"]
    assert "ocf:suse:" in made["cluster.crm"]
    assert "SLES 15" in made["README.md"].split("\n\n")[1]


def test_the_readme_for_suse_begins_with_the_release():
    assert "SLES 16" in files(described("hana"))["README.md"].split("\n\n")[1]


@pytest.mark.real
def test_the_folder_passes_check_without_options(tmp_path):
    def hadoctor(*words):
        command = [sys.executable, "-m", "hadoctor", *words]
        return subprocess.run(command, capture_output=True, text=True, cwd=tmp_path)

    nodes = ("--node", "n1=10.0.0.1,10.1.0.1", "--node", "n2=10.0.0.2,10.1.0.2")
    options = ("--name", "web", "--fencing", "none", "--distribution", "sles15", "--authkey")
    done = hadoctor("generate", *nodes, *options, "-o", "web")
    assert done.returncode == 0, done
    done = hadoctor("check", "web")
    assert done.returncode == 0, done.stdout
    assert "corosync 2.4" in done.stdout


@pytest.mark.parametrize(
    ("distribution", "old", "new", "message"),
    [
        ("suse", '"angi"', '"classic"', "SLES 16 no longer has the classic agents"),
        ("sles16", '"angi"', '"classic"', "SLES 16 no longer has the classic agents"),
        ("sles15", "[cluster]", '[cluster]\ntransport = "knet"', "use udpu or udp, not knet"),
        ("suse", "[cluster]", '[cluster]\ntransport = "udp"', "use knet or udpu, not udp"),
        ("sles15", '"10.1.0.', '"fd00::', "the same IP version on both rings"),
        ("sles15", "[hana]", '[versions]\ncorosync = "3.1"\n[hana]', "has corosync 2.4, not 3.1"),
        ("sles15", "[hana]", '[versions]\npacemaker = "3.0"\n[hana]', "2.1 or 2.0, not 3.0"),
        ("sles16", "[hana]", '[versions]\ncorosync = "2.4"\n[hana]', "has corosync 3.1, not 2.4"),
        ("sles15", "[host]", '[host]\nfirewall = "iptables"', "use firewalld"),
    ],
)
def test_what_no_release_can_run(distribution, old, new, message):
    with pytest.raises(DescriptionError) as raised:
        read_description(text("hana", host={"distribution": distribution}).replace(old, new))
    (problem,) = raised.value.problems
    assert message in problem.message


def test_three_rings():
    nodes = [{"name": f"n{n}", "addresses": [f"10.{r}.0.{n}" for r in range(3)]} for n in (1, 2)]
    with pytest.raises(DescriptionError, match="udpu has at most 2 links"):
        described("hana", host=SLES_15, nodes=nodes)


def test_multicast_in_a_cloud():
    with pytest.raises(DescriptionError, match="needs multicast"):
        described("hana", "azure", host=SLES_15, cluster={"name": "db", "transport": "udp"})


def test_the_questions_on_a_host_with_corosync_2():
    answers = {"All": "n1=10.0.0.1,10.1.0.1 n2=10.0.0.2,10.1.0.2", "Fence": "none", "Run": "yes"}
    asked = set()

    def ask(question, default):
        assert question not in asked
        asked.add(question)
        return next((one for start, one in answers.items() if question.startswith(start)), default)

    host = world({}, {"corosync -v": Constructed("sles").run("corosync", "-v").out})
    cluster = read_description(to_toml(ask_all(ask, host, {}, {}).description))
    assert (cluster.corosync_2, cluster.transport, cluster.link_count) == (True, "udpu", 2)


@pytest.mark.parametrize("transport", ["udpu", "udp"])
def test_an_existing_cluster_keeps_its_transport(transport, tmp_path):
    conf = differences("sles")["files"]["/etc/corosync/corosync.conf"]
    (tmp_path / "corosync.conf").write_text(conf.replace("udpu", transport))
    targets = DEFAULT_TARGETS.with_("corosync", "2.4")
    found = describe_existing_cluster(subjects_at_paths([str(tmp_path)], targets), targets.corosync)
    assert not [one for one in found.dropped_parts if "transport" in one or "encrypt" in one]
    more = {"fencing": {"agent": "none"}, "versions": {"corosync": "2.4"}}
    assert read_description(to_toml(found.data | more)).transport == transport


def test_a_misspelt_distribution_is_not_replaced_by_another():
    with pytest.raises(DescriptionError) as raised:
        read_description(text("drbd_postgresql").replace('"debian"', '"Debian"'))
    messages = " ".join(problem.message for problem in raised.value.problems)
    assert "did you mean 'debian'" in messages
    assert "only for debian" not in messages
