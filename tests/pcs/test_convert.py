"""`convert --to pcs`, and `convert` from pcs commands."""

import json
from pathlib import Path

import pytest

from hadoctor.generate.conversion.convert import configurations, convert
from hadoctor.source import Source, TooLargeError
from hadoctor.target import Targets

from . import round_trip

EVERY_ELEMENT = (Path(__file__).parents[2] / "fixtures/pcs/every-element.crm").read_text()
PLAIN = EVERY_ELEMENT.partition("# The rest needs XML.")[0]


def converted(text, kind, to, release="0.11"):
    targets = Targets().with_("pcs", release)
    return convert(list(configurations(Source("input", text.encode()), kind, targets)), to)


def written(text, kind="crm", release="0.11"):
    commands = round_trip.commands_of(converted(text, kind, "pcs", release).text)
    return [" ".join(one[3:]) if one[0] == "pcs" else one[1] for one in commands[2:-1]]


def cib(resources):
    sections = f"<crm_config/><nodes/><resources>{resources}</resources><constraints/>"
    return f"<configuration>{sections}</configuration>"


@pytest.mark.real
def test_the_real_pcs_gives_the_cib_back(pcs):
    script = converted(EVERY_ELEMENT, "crm", "pcs", pcs.release)
    before = converted(EVERY_ELEMENT, "crm", "cib").text
    ran = round_trip.run(pcs, script.text, before)
    assert ran.accepted, ran.errors
    assert round_trip.difference(before, ran.cib) == ""
    assert script.refusals == ()
    assert min(at.line for at, _ in script.notes) > PLAIN.count("\n")


@pytest.mark.real
@pytest.mark.parametrize(
    ("release", "expected"),
    [
        ("0.9", ["resource master m a master-max=1", "l Master"]),
        ("0.10", ["resource clone a m meta promoted-max=1 promotable=true", "l Master"]),
        ("0.12", ["resource clone a m meta promoted-max=1 promotable=true", "l Promoted"]),
    ],
)
def test_promotable_clones_of_each_release(release, expected):
    text = """primitive a ocf:pacemaker:Stateful op monitor interval=10
        ms m a meta master-max=1
        rsc_ticket t l: m:Master""".replace("  ", "")
    _, clone, ticket = written(text, release=release)
    assert clone == expected[0]
    assert expected[1] in ticket


@pytest.mark.real
@pytest.mark.parametrize("name", ["--force", "-f/etc/passwd", "a=b", "a b", "$(true)"])
def test_a_name_never_becomes_an_option(name):
    pair = f'<meta_attributes id="m"><nvpair id="p" name="-{name}" value="1"/></meta_attributes>'
    agent = 'class="ocf" provider="heartbeat" type="Dummy"'
    assert written(cib(f'<primitive id="{name}" {agent}/>'), "cib") == ["cibadmin"]
    commands = written(cib(f'<primitive id="a" {agent}>{pair}</primitive>'), "cib")
    assert commands[-1] == "cibadmin"
    assert name not in "".join(commands)


@pytest.mark.parametrize("release", ["0.11", "0.12"])
def test_our_reader_gives_the_cib_back(release):
    # pcs commands do not create nodes.
    text = PLAIN.replace("node 2: n2\n", "")
    again = converted(converted(text, "crm", "pcs", release).text, "pcs", "cib", release)
    assert again.refusals == ()
    assert round_trip.difference(converted(text, "crm", "cib").text, again.text) == ""


def test_what_is_lost_has_a_place():
    result = converted("node n1\nnode n2 attributes rule #uname eq n2 a=b\n", "crm", "pcs")
    assert [at.line for at, _ in result.refusals] == [2]


def test_a_cycle_of_references_ends():
    rule = '<rule id="r" score="1"><rule id-ref="r"/></rule>'
    text = cib(f'<group id="g"><meta_attributes id="m">{rule}</meta_attributes></group>')
    with pytest.raises(TooLargeError):
        converted(text, "cib", "pcs")


def test_a_script_has_both_configurations():
    text = """#!/bin/sh
        pcs cluster setup web n1 addr=192.0.2.1 n2 addr=192.0.2.2
        sudo pcs resource create a ocf:heartbeat:Dummy
        """
    assert json.loads(converted(text, "pcs", "cmap").text)["totem.cluster_name"] == "web"
    assert "primitive a Dummy" in converted(text, "pcs", "crm").text
    assert converted(text, "pcs", "crm").refusals == ()
    assert len(converted(text, "pcs", "json").refusals) == 1


def test_placeholders_are_reported():
    text = "#!/bin/sh\npcs resource create a ocf:heartbeat:IPaddr2 nic='$a' ip=$ADDRESS # $b\n"
    assert [at.text for at, _ in converted(text, "pcs", "cib").refusals] == ["$ADDRESS"]
