"""What a report shows of a line, and what it withholds. «…» marks the withheld text."""

import re

import pytest

from hadoctor.model.public import parts_of
from hadoctor.model.public.messages import WithheldValues
from hadoctor.model.public.parameters import has_public_value
from hadoctor.model.public.parts import stars, with_stars


@pytest.mark.parametrize(
    "name",
    "ip cidr_netmask pidfle data_dir pcmk_host_map resource_stickyness power_wait SID username".split(),
)
def test_a_parameter_with_a_public_value(name):
    assert has_public_value(name)


@pytest.mark.parametrize(
    "name",
    "options cmdline_option pin code passport auth key secret_id_key passwd description".split(),
)
def test_a_parameter_that_may_hold_a_secret(name):
    assert not has_public_value(name)


@pytest.mark.parametrize(
    "line",
    [
        'primitive a IPaddr2 params ip=x opts=«"/looks/like/a/path"» pin=«1234» op monitor interval=5s',
        "primitive a Dummy params opts=«two» «words» state=/a meta target-role=Stopped",
        'primitive a Filesystem params options="ro,«key=abc»,noatime"',
        'primitive a Dummy params ip="192.0.2.1 opts=«abc»',
        'primitive a Dummy params opts="{{ login }}« abc"» url=https://example.org/«hook»',
        "node n1 attributes site=a rack=r1 pin=«abc»\nlocation l a rule 10: rack eq r1 and #uname ne n2",
        "colocation c inf: ( a b ) c:Promoted #« why»",
        "order o Mandatory: a:promote b:start symmetrical=false",
        "group g a b meta target-role=Started",
        "fencing_topology n1: f1 f2",
        "# hadoctor: ignore[FEN001] until 2027-03-01« a lab»\nproperty stonith-enabled=false",
        "pcs constraint location a prefers n1=50 n2=INFINITY",
        "pcs constraint order set a b sequential=false set c setoptions kind=Optional",
        "pcs -f a.xml resource create a ocf:heartbeat:Dummy op monitor interval=5s --group g --before b",
        "pcs resource create a Dummy op monitor 30s",
        "pcs resource bundle create b container podman image=web port-mapping port=80",
        "Resources:\n  Resource: a (type=Dummy)\n    Attributes: a-params\n      opts=«b» «c»",
        "pcs resource utilization a gpus=2",
        "pcs cluster setup shop n1 addr=192.0.2.1 n2 addr=192.0.2.2 totem token=5000 --start",
        "pcs stonith create f fence_apc pcmk_host_list=n1 n2 -x «admin»",
        "crm resource param a set opts «abc»",
        "crm resource param a set ip 192.0.2.1",
        "crm cluster jion -c «root:abc@n1»",
        "totem {\n    tokn: 3000 #« why»\n    ipmi:« abc»\n}",
        '<primitive id="a" description="«why»"><nvpair name="ip" value="x"/><nvpair value="«x»" name="pin"/>',
    ],
)
def test_what_is_withheld(line):
    data = re.sub("[«»]", "", line).encode()
    expected = re.sub("«(.*?)»", lambda marked: stars(marked[1].encode()).decode(), line)
    assert with_stars(data, parts_of(data)).decode() == expected


@pytest.mark.parametrize(
    ("value", "message", "shown"),
    [
        ("-x Hn52qMadeUp", "ran -pHn52qMadeUp", "ran -************"),
        ("-x Hn52qMadeUp", "'Hn52qM…' is wrong", "'******…' is wrong"),
        ("p@s!w0", "login with p@s!w0 failed", "login with ****** failed"),
        ("start the server", "cannot 'start the server'", "cannot '***** *** ******'"),
        ("systemctl status shopdb", "the status of shopdb", "the status of shopdb"),
    ],
)
def test_a_message_that_repeats_a_value(value, message, shown):
    data = f'primitive shopdb Dummy params opts="{value}"'.encode()
    assert WithheldValues([(data, parts_of(data))]).mask(message) == shown
