"""Reports about DRBD. The folders in fixtures/drbd/ have facts that hadoctor 0.8 saved on a real pair."""

import json
from pathlib import Path

import pytest

from hadoctor.facts.logs.events import read_events
from hadoctor.facts.logs.records import Record
from hadoctor.facts.serialize import dump
from hadoctor.scheduler import simulate
from tests.repair.tables import table

FIXTURES = Path(__file__).parents[2] / "fixtures"
FENCE = "drbd-fence-by-handler-r0-WebData-clone"
DISCARD = "--discard-my-data"
UP = ["UpToDate"]


@pytest.fixture(autouse=True)
def scheduler_only_if_real(request, monkeypatch):
    if not request.node.get_closest_marker("real"):
        monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())


@pytest.fixture
def saved(tmp_path):
    """Returns a folder with these nodes of a case. Further arguments replace facts on all of them."""

    def save(case, nodes=("n1", "n2"), *, log=(), **facts):
        for name in nodes:
            node = json.loads((FIXTURES / "drbd" / case / f"{name}.json").read_text())
            node["facts"] |= facts
            start = node["taken"] - 7200
            records = [Record(start + age, f"kernel: {line}") for age, line in enumerate(log)]
            node["facts"]["Log"]["events"] += dump(tuple(read_events("journalctl", records, 0)))
            (tmp_path / f"{name}.json").write_text(json.dumps(node))
        return tmp_path

    return save


@pytest.fixture
def found(cli):
    """Returns the message and the fix of each finding of a rule."""

    def findings(code, folder):
        report = json.loads(cli(f"diagnose --ignore TIM --format json {folder}").out)
        assert DISCARD not in json.dumps(report["short_report"]["next"])
        own = (item for item in report["findings"] if item["code"] == code)
        return {item["message"]: item["fix"]["title"] for item in own}

    return findings


def words(text):
    return " ".join(text.replace("\\\n", "").split())


def peer(connection="Connected", disks=UP, name=""):
    return {"name": name, "connection": connection, "disks": disks}


def resource(*peers, name="r0", role="Primary", disks=UP, **fields):
    return {"name": name, "role": role, "disks": disks, "peers": peers, **fields}


def drbd(*resources, links=None):
    return {"resources": resources, "links": links}


@table("case, code, texts", {
    "sound, but some probes ran out of time": ("sound", 3, ["no problems found"]),
    "a leftover constraint": ("leftover-constraint", 1, [
        f"warning RUN440 on each node: location '{FENCE}' is left over",
        f"check DRBD's unfence handler, and remove the constraint: crm configure delete {FENCE}",
    ]),
    "a blocked port": ("port-blocked", 1, [
        "services: WebData is running on n1 (promoted) and n2;"
        " WebFS, ClusterIP and WebSite are running on n1",
        "probable cause: warning RUN052 on n2: the firewall blocks tcp/7789 from 10.10.1.1",
        "next, manually, on n2: open the port",
        "-I INPUT -s 10.10.1.1 -i eth1 -p tcp -m tcp --dport 7789",
    ]),
    "a split brain": ("split-brain", 1, [
        "the primary is n2, but may have the older data; a failover to n1 would switch to different data",
        "fix: if it is a split brain, choose whose data to keep, and first back up the other copy",
        "to keep the data on n2, which destroys the writes that are only on n1: on n1: drbdadm disconnect r0"
        " drbdadm connect --discard-my-data r0 then on n2: drbdadm connect r0",
        "to keep the data on n1, which destroys the writes that are only on n2: stop the service on n2",
    ]),
})  # fmt: skip
def test_the_recorded_cases(cli, case, code, texts):
    done = cli(f"diagnose --ignore TIM {FIXTURES}/drbd/{case}")
    assert done.code == code
    assert [text for text in texts if text not in words(done.out)] == []
    assert DISCARD not in done.out.rpartition("\nmore: ")[2]


def link(address="10.10.1.2", peer_address="10.10.1.1", name="r0", port=7789, peer_name="n1"):
    ends = {"address": address, "port": port, "peer_address": peer_address, "peer_port": port}
    return {"resource": name, "peer": peer_name, **ends}


def dropping(*rules, chain="INPUT"):
    return "\n".join(("*filter", f":{chain} DROP [0:0]", *rules, "COMMIT", ""))


def recorded(name):
    return (FIXTURES / "firewall" / name).read_text()


CLOSED = {"iptables": dropping()}
WAITING = resource(peer("WFConnection"))
DOWN = drbd(links=[link()])
ZONES = {"runtime": [{"name": "dmz", "interfaces": ["eth1"]}]}
IPV6 = link("fe80::5054:ff:fe00:102", "fe80::1")


@table("firewall, status, commands", {
    "it waits": (CLOSED, drbd(WAITING, links=[link()]), ["-I INPUT -s 10.10.1.1 -i eth1"]),
    "it is down": (CLOSED, DOWN, ["-s 10.10.1.1 "]),
    "it is down, and the cluster does not use it": (CLOSED, drbd(links=[link(name="old")]), []),
    "it is connected all the same": (CLOSED, drbd(resource(peer()), links=[link()]), []),
    "the other end of the link": (CLOSED, drbd(links=[link("10.10.1.1", "10.10.1.2")]), []),
    "open for the peer alone": (
        {"iptables": dropping("-A INPUT -s 10.10.1.1 -p tcp --dport 7789 -j ACCEPT")},
        DOWN, [],
    ),
    "open for the peer's other address": (
        {"iptables": dropping("-A INPUT -s 10.10.0.1 -j ACCEPT")}, DOWN, ["-s 10.10.1.1 "],
    ),
    "outgoing": ({"iptables": dropping(chain="OUTPUT")}, DOWN, ["-I OUTPUT -d 10.10.1.1 -o eth1"]),
    "one of two resources waits": (
        CLOSED,
        drbd(resource(peer()), {**WAITING, "name": "r1"}, links=[link(), link(name="r1", port=7790)]),
        ["--dport 7790"],
    ),
    "one of two peers is missing": (
        CLOSED,
        drbd(resource(peer(name="n1"), peer("Connecting", name="n3")),
             links=[link(), link(peer_address="10.10.1.3", peer_name="n3")]),
        ["reboot: iptables-legacy -w -t filter -I INPUT -s 10.10.1.3 "],
    ),
    "IPv6": (
        {"ip6tables": dropping()}, drbd(links=[IPV6]), ["ip6tables-legacy -w -t filter -I INPUT -s fe80::1 "],
    ),
    "ufw": (
        {"iptables": recorded("ufw-closed.txt")}, DOWN,
        ["alone: ufw allow in on eth1 proto tcp from 10.10.1.1 to any port 7789"],
    ),
    "firewalld": (
        {"nft": recorded("firewalld-service.json")}, DOWN,
        ['''--zone=internal '--add-rich-rule=rule family="ipv4" source address="10.10.1.1" port port='''],
    ),
    "firewalld, whose rules do not name the zone": (
        {"iptables": recorded("firewalld-2.3-iptables.txt")}, DOWN, ["firewall-cmd --permanent --zone=dmz "],
    ),
    "nft": ({"nft": recorded("nft-only-ssh.json")}, DOWN, ["ip saddr 10.10.1.1 tcp dport 7789 accept"]),
})  # fmt: skip
def test_the_port_is_judged_and_opened_for_the_peer(saved, found, firewall, status, commands):
    folder = saved("port-blocked", ["n2"], Firewall=firewall, Drbd=status, FirewallUnits=ZONES)
    fixes = [fix for message, fix in found("RUN052", folder).items() if "firewall" in message]
    assert len(fixes) == len(commands)
    assert all(command in fix for command, fix in zip(commands, fixes, strict=True)), fixes


def test_without_the_peers_address_no_port_is_guessed(saved, found):
    assert not any("firewall" in text for text in found("RUN052", saved("port-blocked", ["n2"])))


@table("status, is_left_over", {
    "all is up to date": (resource(peer()), True),
    "three nodes": (resource(peer(name="n1"), peer(name="n3")), True),
    "a third without a disk": (resource(peer(name="n1"), peer(disks=["Client"], name="n3")), True),
    "disconnected": (resource(peer("StandAlone", ["DUnknown"])), False),
    "disconnected, with a stale state of the peer": (resource(peer("WFConnection")), False),
    "a third is missing": (resource(peer(name="n1"), peer("Connecting", ["DUnknown"], "n3")), False),
    "a resync is about to start": (resource(peer("WFBitMapS")), False),
    "one of the peer's volumes is old": (resource(peer(disks=["UpToDate", "Outdated"])), False),
    "its own disk is gone": (resource(peer(), disks=["Diskless"]), False),
    "it has no peer": (resource(), False),
    "only another resource is up": (resource(peer(), name="r1"), False),
})  # fmt: skip
def test_when_a_fence_constraint_is_left_over(saved, found, status, is_left_over):
    findings = found("RUN440", saved("leftover-constraint", ["n2"], Drbd=drbd(status)))
    assert any(FENCE in fix for fix in findings.values()) is is_left_over


@pytest.fixture
def valid_fence(saved):
    """The pair is disconnected, and each node calls its own disk up to date."""
    text = "it is not connected to the primary"
    report = {"resource": "WebData", "node": "n1", "state": "broken", "text": text}
    return saved("leftover-constraint", Drbd=drbd(WAITING), ReplicaReports={"reports": [report]})


def test_a_valid_constraint_on_a_disconnected_pair_stays(cli, valid_fence):
    done = cli(f"diagnose --ignore TIM -v {valid_fence}")
    assert done.code == 1
    assert "RUN052" in done.out
    assert "left over" not in words(done.out)
    assert f"delete {FENCE}" not in words(done.out)


@pytest.mark.real
@pytest.mark.parametrize("command", ["plan --stop n2 --against", "why WebData --not-on n1"])
def test_a_screen_that_names_the_constraint_says_whether_it_is_valid(cli, valid_fence, command):
    valid = cli(f"{command} {valid_fence}").out
    assert FENCE in valid
    assert "removing this constraint can lose writes" in words(valid)
    assert f"delete {FENCE}" not in valid
    leftover = cli(f"{command} {FIXTURES}/drbd/leftover-constraint").out
    assert "this constraint is left over" in words(leftover)
    assert "lose writes" not in words(leftover)
    assert "outdated" not in valid + leftover


@pytest.mark.real
def test_a_planned_removal_of_a_valid_constraint_gets_a_warning(cli, valid_fence, tmp_path_factory):
    script = tmp_path_factory.mktemp("plan") / "change.sh"
    script.write_text(f"crm configure delete {FENCE}\n")
    warning = f"location '{FENCE}' is removed: DRBD bars nodes that may have old data"
    assert warning in words(cli(f"plan {script} --against {valid_fence}").out)
    leftover = cli(f"plan {script} --against {FIXTURES}/drbd/leftover-constraint")
    assert (leftover.code, warning in words(leftover.out)) == (0, False)


SPLIT = "Split-Brain detected but unresolved, dropping connection!"
CONNECTED = "block drbd0: peer( Unknown -> Primary ) conn( WFReportParams -> WFBitMapT )"
ALONE = resource(peer("StandAlone"), minors=["0", "1"])
ALONE_9 = resource(peer("StandAlone", name="n1"), peer(name="n3"))
CHOOSE, IF_SPLIT = "choose whose data to keep", "if it is a split brain"


@table("status, log, quote, advice", {
    "a split brain": (
        ALONE, [f"block drbd1: {SPLIT}", "block drbd1: helper command: /sbin/drbdadm split-brain minor-1"],
        SPLIT, CHOOSE,
    ),
    "facts without minor numbers": (resource(peer("StandAlone")), [f"block drbd0: {SPLIT}"], SPLIT, CHOOSE),
    "this node goes on waiting": (WAITING, [f"drbd r0/0 drbd0: {SPLIT}"], SPLIT, CHOOSE),
    "a typed disconnect": (ALONE, [], "", IF_SPLIT),
    "an earlier one is over": (ALONE, [f"block drbd0: {SPLIT}", CONNECTED], "", IF_SPLIT),
    "a second one": (ALONE, [f"block drbd0: {SPLIT}", CONNECTED, f"block drbd0: {SPLIT}"], SPLIT, CHOOSE),
    "another device has one": (ALONE, [f"block drbd10: {SPLIT}"], "", IF_SPLIT),
    "another resource has one": (ALONE, [f"drbd r01/0 drbd5: {SPLIT}"], "", IF_SPLIT),
    "DRBD 9, and only another peer is back": (
        ALONE_9, [f"drbd r0/0 drbd0 n1: {SPLIT}", "drbd r0/0 drbd0 n3: repl( Off -> Established )"],
        SPLIT, CHOOSE,
    ),
    "DRBD 9, and it is over": (
        ALONE_9, [f"drbd r0/0 drbd0 n1: {SPLIT}", "drbd r0/0 drbd0 n1: repl( Off -> WFBitMapS )"],
        "", IF_SPLIT,
    ),
    "a wrong secret": (
        ALONE, ["drbd r0: Authentication of peer failed"],
        "Authentication of peer failed", "give all nodes the same",
    ),
    "unequal settings": (
        ALONE, ["drbd r0: incompatible protocol settings"],
        "incompatible protocol settings", "compare the settings on the nodes: drbdadm dump",
    ),
    "unrelated data": (
        ALONE, ["block drbd0: Unrelated data, aborting!"], "Unrelated data, aborting!", "make sure",
    ),
})  # fmt: skip
def test_the_kernels_reason_counts_while_it_holds(saved, found, status, log, quote, advice):
    folder = saved("split-brain", ["n2"], Drbd=drbd(status), log=log)
    ((message, fix),) = found("RUN051", folder).items()
    assert message.partition("; the kernel logged ")[2].strip('"') == quote
    assert fix.startswith(advice)
    assert (DISCARD in fix) is (advice in (CHOOSE, IF_SPLIT))


def test_all_nodes_of_one_side_give_up_their_data(saved, found):
    (fix,) = found("RUN051", saved("split-brain", ["n2"], Drbd=drbd(ALONE_9))).values()
    assert "the data on n1, which destroys the writes that are only on n2 and n3: stop the" in fix


@pytest.mark.parametrize("nodes", [["n1"], ["n2"], ["n1", "n2"]])
def test_a_report_does_not_end_with_the_command_that_destroys_data(cli, saved, nodes):
    folder = saved("split-brain", nodes, log=[f"block drbd0: {SPLIT}"])
    body, _, ending = cli(f"diagnose --ignore TIM {folder}").out.rpartition("\nnext")
    assert DISCARD in body
    assert "the primary is n2" in words(body)
    assert CHOOSE in words(ending)
    assert DISCARD not in ending


@table("status, problem", {
    "no quorum": (resource(peer(), has_quorum=False), "has lost quorum"),
    "frozen": (resource(peer(), is_suspended=True), "has suspended its I/O"),
    "both": (resource(peer(), has_quorum=False, is_suspended=True), "has lost quorum and suspended its I/O"),
    "a paused resync": (resource(peer("PausedSyncT"), disks=["Inconsistent"]), ""),
    "a resync is about to start": (resource(peer("WFBitMapT"), disks=["Inconsistent"]), ""),
    "no resync": (resource(peer(), disks=["Inconsistent"]), "is Inconsistent"),
})  # fmt: skip
def test_what_makes_a_disk_unusable(saved, found, status, problem):
    messages = found("RUN053", saved("split-brain", ["n2"], Drbd=drbd(status)))
    assert [text.partition("'r0' ")[2] for text in messages] == [problem] * bool(problem)


PROC = "version: 8.4.11 (api:1/proto:86-101)\n 0: cs:{} ro:Primary/Secondary ds:{} C r-----\n"


@table("connection, disks, said", {
    "the peer has lost its disk": ("Connected", "UpToDate/Diskless", "on its peer is Diskless"),
    "it is catching up": ("SyncSource", "UpToDate/Inconsistent", "looks normal"),
    "neither has the data": ("Connected", "Inconsistent/Inconsistent", "no connected node has all data"),
    "the resource has no name": ("StandAlone", "UpToDate/DUnknown", "--discard-my-data RESOURCE"),
})  # fmt: skip
def test_a_pasted_status(cli, tmp_path, connection, disks, said):
    (path := tmp_path / "pasted.txt").write_text(PROC.format(connection, disks))
    assert said in words(cli(f"diagnose {path}").out)
