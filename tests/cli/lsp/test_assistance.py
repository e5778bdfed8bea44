"""Completion and hover. In the texts, | is the cursor."""

import random

import pytest

from hadoctor.cli.lsp.assistance import completions, hover
from hadoctor.cli.lsp.document import OpenDocument
from tests.cli.lsp.client import edited
from tests.generated import rounds

CONF, CRM, CIB, PCS = "corosync.conf", "a.crm", "cib.xml", "a.pcs"
CREATE = "pcs resource create a IPaddr2"
RESOURCES = "<cib><configuration>\n<resources>"
VIP = RESOURCES + '<primitive id="a" class="ocf" provider="heartbeat" type="IPaddr2">\n'
OFFERS = [
    (CONF, "|", "totem", "token"),
    (CONF, "totem {\n  tok|\n}\n", "token", "two_node"),
    (CONF, "totem {\n  |", "interface", "totem"),
    (CONF, "totem {\n|", "token", "totem"),
    (CONF, "totem {\n}\n|", "quorum", "token"),
    (CONF, "totem {\r\n interface {\r\n }\r\n transport: |\r\n}\r\n", "knet", "token"),
    (CONF, "nodelist {\n node {\n  |\n }\n}\n", "ring1_addr", "ringX_addr"),
    (CONF, "totem {\n  tok|\nquorum {\n}\n", "token", "provider"),
    (CRM, "node n1\npri|", "primitive", "attributes"),
    (CRM, "primitive a ocf:he|", "ocf:heartbeat:IPaddr2", "params"),
    (CRM, "primitive a IPaddr2 \\\r\n  params |", "cidr_netmask", "target-role"),
    (CRM, 'primitive a IPaddr2 nic="a meta b" |', "ip", "target-role"),
    (CRM, "crm configure primitive a IPaddr2 meta |", "target-role", "ip"),
    (CRM, 'primitive a IPaddr2 meta target-role="|', "Stopped", "true"),
    (CRM, "primitive a IPaddr2 op |", "monitor", "promote"),
    (CRM, "primitive a IPaddr2 op monitor on-fail=|", "fence", "timeout"),
    (CRM, "primitive a stonith:fence_ipmilan params |", "pcmk_host_list", "ipaddr"),
    (CRM, "rsc_template t IPaddr2\nprimitive a @t params |", "ip", "pcmk_host_list"),
    (CRM, "primitive a Dummy\ngroup g |", "a", "g"),
    (CRM, "node 1: n1\nprimitive a Dummy\nlocation l a 100: |", "n1", "a"),
    (CRM, "clone c a meta |", "clone-max", "timeout"),
    (CRM, "property |", "no-quorum-policy", "dc-version"),
    (PCS, "pcs resource create a ocf:he|", "ocf:heartbeat:IPaddr2", "stonith:fence_sbd"),
    (PCS, "pcs -f a.xml stonith create f |", "fence_sbd", "ocf:heartbeat:IPaddr2"),
    (PCS, "pcs stonith create f fence_ipmilan |", "pcmk_host_list", "clone"),
    (PCS, f"{CREATE} --group op \\\r\n  |", "cidr_netmask", "target-role"),
    (PCS, f"{CREATE} op |", "monitor", "ip"),
    (PCS, f"{CREATE} meta 'target-role=|", "Stopped", "true"),
    (PCS, f"{CREATE} clone |", "clone-max", "ip"),
    (PCS, f"{CREATE}\npcs resource update a |", "ip", "target-role"),
    ("a.sh", f"#!/bin/sh\n{CREATE}\nsudo pcs property set |", "no-quorum-policy", "ip"),
    ("a.md", f"```\n$ {CREATE}\n$ pcs resource op defaults |\n```\n", "timeout", "ip"),
    (CIB, RESOURCES + "<!-- <group> --><|", "clone", "nvpair"),
    (CIB, RESOURCES + '<primitive id="a" |', "class", "id"),
    (CIB, RESOURCES + '<primitive type="|" class="stonith"/>', "fence_sbd", "IPaddr2"),
    (CIB, VIP + '<instance_attributes><nvpair value="a>b"/><nvpair name="|', "ip", "priority"),
    (CIB, VIP + "<meta_attributes><nvpair value='|' name='is-managed'/>", "false", "ip"),
    (CIB, VIP + '<operations><op on-fail="|"/>', "fence", "monitor"),
    (CIB, '<cib><cluster_property_set><nvpair name="|"/>', "no-quorum-policy", "ip"),
]


def at_cursor(name, text, folder="untitled:"):
    return OpenDocument(f"{folder}/{name}", 1, text.replace("|", "")), text.encode().index(b"|")


def offered(*where):
    return {item["label"]: item["textEdit"] for item in completions(*at_cursor(*where))}


@pytest.mark.parametrize(("name", "text", "right", "wrong"), OFFERS)
def test_completion(name, text, right, wrong):
    assert offered(name, text).keys() & {right, wrong} == {right}


@pytest.mark.parametrize(
    ("name", "text", "word", "result"),
    [
        (CONF, "totem {\n tok|\n}", "token", "totem {\n token: \n}"),
        (CONF, "totem {\n to|kn: 1\n}", "token", "totem {\n token: 1\n}"),
        (CRM, "primitive a ocf:h|", "ocf:heartbeat:Dummy", "primitive a ocf:heartbeat:Dummy"),
        (CRM, "property no-q|", "no-quorum-policy", "property no-quorum-policy="),
    ],
)
def test_a_completion_replaces_the_word(name, text, word, result):
    assert edited(text.replace("|", ""), offered(name, text)[word]) == result


@pytest.mark.parametrize(("release", "known"), [("2.4", False), ("3.1", True)])
def test_completion_follows_the_target(tmp_path, release, known):
    (tmp_path / "hadoctor.toml").write_text(f'target = {{ corosync = "{release}" }}')
    assert ("link_mode" in offered(CONF, "totem {\n |\n}\n", tmp_path.as_uri())) == known


@pytest.mark.parametrize(
    ("name", "text", "title"),
    [
        (CONF, "to|tem {\n}\n", "section totem"),
        (CONF, "nodelist {\n node {\n  na|me: a\n }\n}\n", "nodelist.node.name"),
        (CRM, "primitive a IPa|ddr2", "ocf:heartbeat:IPaddr2"),
        (CRM, "primitive a IPaddr2 op start time|out=1", "op.timeout"),
        (CRM, "clone c a meta target-role=St|opped", "meta.target-role"),
        (PCS, CREATE.replace("IPa", "IPa|"), "ocf:heartbeat:IPaddr2"),
        (PCS, f"{CREATE} n|ic=eth0", "nic"),
        (CIB, VIP.replace("IPa", "IPa|"), "ocf:heartbeat:IPaddr2"),
        (CIB, VIP + '<operations><op time|out="1"/>', "op.timeout"),
        (CIB, VIP + '<instance_attributes><nvpair name="n|ic"/>', "nic"),
    ],
)
def test_hover(name, text, title):
    page = hover(*at_cursor(name, text), [], markdown=True)["contents"]["value"]
    assert page.splitlines()[:2] == ["```text", title]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        (CONF, "totem {\n # tok|en: 1\n}\n"),
        (CRM, "# primitive a \\\n IPa|ddr2"),
        (CIB, VIP + '<!-- <op time|out="1"/> -->'),
        ("pom.xml", "<project><|"),
        (PCS, f"{CREATE} # n|ic"),
        ("a.sh", f"#!/bin/sh\n{CREATE} && echo n|ic"),
        ("a.md", "```\nprimitive a Dummy\nprimitive b Dummy\n```\nproperty |"),
    ],
)
def test_nothing_in_comments_and_other_files(name, text):
    assert offered(name, text) == {}
    assert hover(*at_cursor(name, text), [], markdown=False) is None


def test_in_damaged_text_a_completion_stays_at_the_cursor():
    chance = random.Random(1)
    for name, text, _, _ in OFFERS * rounds(5):
        letters = list(text.replace("|", ""))
        for extra in (*chance.choices("\"'\\\n\r\0 <>/{}:=@#😀", k=2), "|"):
            letters.insert(chance.randint(0, len(letters)), extra)
        document, offset = at_cursor(name, "".join(letters))
        cursor = document.range(offset, offset)["start"]
        for item in completions(document, offset)[:1]:
            start, end = item["textEdit"]["range"].values()
            assert start["line"] == cursor["line"] == end["line"]
            assert start["character"] <= cursor["character"] <= end["character"]
