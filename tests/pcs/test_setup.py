"""The corosync.conf of `pcs cluster setup` and the commands after it."""

import random
import re

import pytest

import hadoctor
from hadoctor.model.outline import outline
from hadoctor.model.pcs.commands import HANDLERS
from hadoctor.model.pcs.load import load
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.corosync_tree import Pair
from tests.generated import rounds

TOTEM = "token=5000", "consensus=7000", "join=60", "max_messages=20", "token_coefficient=0"
QUORUM = "auto_tie_breaker=1", "last_man_standing=1", "wait_for_all=0"
KNET = "link_priority=5", "mcastport=5409", "transport=sctp", "ping_interval=500 ping_timeout=900"
TWO = "cluster setup web a addr=10.0.0.1 b addr=10.0.0.2"


def script(*commands):
    return "".join(f"pcs {command}\n" for command in commands)


def written(*commands):
    loaded = load(Source("setup.pcs", script(*commands).encode()))
    assert not loaded.not_understood
    return loaded.corosync_confs[-1].text().data.decode()


def settings(text):
    """Each section with its settings, except those that no command can change."""
    found = {}
    for place in outline(parse(Source("corosync.conf", text.encode()))):
        one = place.node
        if isinstance(one, Pair) and place.path != "logging" and one.key != "cluster_uuid":
            found.setdefault(id(place.parent_section), (place.path, {}))[1][one.key] = one.value
    return list(found.values())


def values(text, path):
    return [found for own, found in settings(text) if own == path]


def generated(rng):
    def some(keyword, options):
        picked = rng.sample(options, rng.randint(0, len(options)))
        return " ".join([keyword, *picked]) if picked else ""

    kind = rng.choice(("", "knet", "knet", "udp", "udpu"))
    links = rng.randint(1, 3) if "udp" not in kind else 1
    words = ["cluster setup web"]
    for node in range(1, rng.choice((2, 3, 3, 4, 5))):
        words += f"n{node}", *(f"addr=10.0.{link}.{node}" for link in range(links))
    if kind == "knet":
        words += "transport knet", some("", ("link_mode=active", "ip_version=ipv4"))
        words += (some("link", KNET) for _ in range(links - 1))
        words.append(f"link linknumber={rng.randrange(links)} pong_count=3")
        words.append(some("compression", ("model=zlib", "level=3")))
        words.append(rng.choice(("", "crypto cipher=none hash=none", "crypto model=nss")))
    elif kind:
        words += f"transport {kind}", some("", ("netmtu=1400",))
        words.append(some("link", ("ttl=2", "mcastport=5409", f"broadcast={rng.randrange(2)}")))
    yield " ".join([*words, some("totem", TOTEM), some("quorum", QUORUM)])
    yield f"quorum update wait_for_all={rng.choice(('', 1))} auto_tie_breaker={rng.randrange(2)}"
    yield f"cluster config update totem token={rng.choice(('', 9000))} {some('', TOTEM[1:])}"
    if rng.random() < 0.7:
        heuristics = some("heuristics", ("mode=on", "'exec_ls=/bin/ls /srv'"))
        model = f"model net host=10.9.9.9 algorithm={rng.choice(('lms', 'ffsplit'))}"
        yield f"quorum device add {some('', ('timeout=12000',))} {model} {heuristics}"
        yield rng.choice(
            (
                "quorum device update model algorithm=lms port=5000",
                "quorum device update timeout= model algorithm=ffsplit heuristics mode=off",
                "quorum device heuristics remove",
                "quorum device remove",
            )
        )


@pytest.mark.real
def test_the_real_pcs_writes_the_same(pcs):
    for seed in range(rounds(4)):
        commands = list(generated(random.Random(seed)))
        ran = pcs.run(f"{command} --corosync_conf corosync.conf" for command in commands)
        assert ran.accepted, ran.errors
        assert settings(written(*commands)) == settings(ran.files["corosync.conf"]), commands


@pytest.mark.real
def test_nodes_and_links_give_what_one_setup_does(pcs):
    """The real commands need a running cluster."""
    steps = (
        "host auth a addr=10.0.0.1:2224 c addr=10.0.0.3",
        "cluster setup web a old addr=10.0.0.9",
        "cluster node remove old",
        "cluster node add b addr=10.0.0.2",
        "cluster node add c",
        "cluster link add a=10.0.1.1 b=10.0.1.2 c=10.0.1.9 options link_priority=2 mcastport=5500",
        "cluster link add a=10.0.2.1 b=10.0.2.2 c=10.0.2.3 options linknumber=5 pong_count=3",
        "cluster link update 1 c=10.0.1.3 options mcastport=",
        "cluster link remove 5",
    )
    nodes = (f"{name} addr=10.0.0.{n} addr=10.0.1.{n}" for n, name in enumerate("abc", 1))
    link = "transport knet link linknumber=1 link_priority=2"
    ran = pcs.run([f"cluster setup web {' '.join(nodes)} {link} --corosync_conf conf"])
    assert settings(written(*steps)) == settings(ran.files["conf"])


def test_the_form_of_pcs_0_9():
    text = written(
        "cluster setup --start --name store oak,oak-hb elm,elm-hb --token 9000 --join=60"
    )
    totem = {"version": "2", "cluster_name": "store", "secauth": "off", "transport": "udpu"}
    assert settings(text) == [
        ("totem", {**totem, "rrp_mode": "passive", "token": "9000", "join": "60"}),
        ("nodelist.node", {"ring0_addr": "oak", "ring1_addr": "oak-hb", "nodeid": "1"}),
        ("nodelist.node", {"ring0_addr": "elm", "ring1_addr": "elm-hb", "nodeid": "2"}),
        ("quorum", {"provider": "corosync_votequorum", "two_node": "1"}),
    ]


def test_multicast_with_pcs_0_9():
    text = written("cluster setup --name c a b --transport udp --addr0 10.0.0.0 --mcastport0 5500")
    ring = {"ringnumber": "0", "bindnetaddr": "10.0.0.0", "mcastaddr": "239.255.1.1"}
    assert values(text, "totem.interface") == [{**ring, "mcastport": "5500"}]


@pytest.mark.parametrize(
    ("commands", "option"),
    [
        (["stonith sbd enable"], "auto_tie_breaker"),
        (["stonith sbd enable device=/dev/sdb"], "two_node"),
        (["stonith sbd enable --device /dev/sdb"], "two_node"),
        (["cluster node add c", "stonith sbd enable", "cluster node remove c"], "auto_tie_breaker"),
    ],
)
def test_sbd_without_disks_needs_a_tie_breaker(commands, option):
    assert values(written(TWO, *commands), "quorum") == [
        {"provider": "corosync_votequorum", option: "1"}
    ]


def found(tmp_path, *commands):
    (tmp_path / "setup.pcs").write_text(script(*commands))
    report = hadoctor.check(str(tmp_path / "setup.pcs"))
    assert not report.broken
    return [(one.code, one.finding.at.text) for one in report.findings]


def test_findings_point_into_the_commands(tmp_path):
    commands = f"{TWO} totem token=300", "quorum device add model net host=10.0.0.2 algorithm=lms"
    assert {("TOT006", "300"), ("QUO016", "10.0.0.2")} <= set(found(tmp_path, *commands))


@pytest.mark.parametrize("command", ["cluster setup web a b", "cluster setup web a b c", TWO])
def test_nobody_is_blamed_for_the_defaults_of_pcs(tmp_path, command):
    assert found(tmp_path, command) == []


def test_nobody_is_asked_for_the_votes_that_pcs_sets(tmp_path):
    codes = dict(found(tmp_path, TWO, "quorum device add model net"))
    assert "QUO015" in codes
    assert "QUO023" not in codes


def test_alternatives_are_not_copies_of_one_file(tmp_path):
    codes = dict(found(tmp_path, "cluster setup --name web a,a2 b,b2", "cluster setup web a b"))
    assert not [code for code in codes if code.startswith(("CLU", "COR", "TOT"))]


def test_the_partner_is_in_the_same_file(tmp_path):
    (tmp_path / "corosync.conf").write_text(written("cluster setup web a b c"))
    (tmp_path / "setup.pcs").write_text(script(TWO, "property set stonith-enabled=false"))
    report = hadoctor.check([str(tmp_path / name) for name in ("corosync.conf", "setup.pcs")])
    assert "QUO005" in {one.code for one in report.findings}


def test_commands_are_no_partner_for_a_configuration_file(tmp_path):
    (tmp_path / "cluster.crm").write_text("property stonith-enabled=false\n")
    (tmp_path / "setup.pcs").write_text(script(TWO))
    report = hadoctor.check([str(tmp_path / name) for name in ("cluster.crm", "setup.pcs")])
    assert {one.code for one in report.findings} & {"FEN001", "QUO005"} == {"FEN001"}


def test_unknown_nodes_hide_only_what_depends_on_them(tmp_path):
    rest = "resource create d ocf:heartbeat:Dummy", "constraint location d prefers c"
    commands = "cluster setup $NAME a $OTHERS", *rest, "property set stonith-enabled=false"
    assert dict(found(tmp_path, *commands)).keys() & {"FEN001", "QUO005", "CON003"} == {"FEN001"}


def test_an_unknown_name_hides_nothing(tmp_path):
    commands = "cluster setup $NAME a b totem token=300", "property set stonith-enabled=false"
    assert {"TOT006", "QUO005"} <= dict(found(tmp_path, *commands)).keys()


def test_any_words_can_be_read():
    rng = random.Random(1)
    written(TWO)  # loads the handlers
    names = [" ".join(name) for name in HANDLERS if name[0] in ("cluster", "quorum", "host")]
    names = sorted(name for name in names if re.search("setup|node|link|quorum|update|auth", name))
    words = (
        "a b a,b , '' = addr= addr=[ transport knet udp link linknumber=9 linknumber= model".split()
    )
    words += "net 1 options totem heuristics a=\udcff x={ --name --addr0 --transport".split()
    for _ in range(rounds(100)):
        lines = (
            " ".join([rng.choice(names), *rng.choices(words, k=rng.randrange(7))]) for _ in "abc"
        )
        data = script(TWO, *lines).encode("utf-8", "surrogateescape")
        for conf in load(Source("setup.pcs", data)).corosync_confs:
            assert parse(conf.text()).has_balanced_braces, data
