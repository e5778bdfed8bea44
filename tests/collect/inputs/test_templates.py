"""Templates and placeholders: the literal text is checked, and one finding names the rest."""

import re

import pytest

import hadoctor
from hadoctor.finding import Blocks, Severity
from tests.collect.inputs.test_forms import fixed

CONF = """\
totem {
    version: 2
    cluster_name: NAME
    crypto_cipher: aes256
    crypto_hash: sha256
    MORE
}
nodelist {
    node {
        name: a
        nodeid: 1
        ring0_addr: ADDRESS
    }
    node {
        name: b
        nodeid: 2
        ring0_addr: 10.0.0.2
    }
}
quorum {
    provider: corosync_votequorum
    two_node: 1
}
"""
MONITOR = "op monitor interval=10s timeout=20s"
CLUSTER = "node a\nnode b\nproperty stonith-enabled=true\n"


def conf(name="web", more="", address="10.0.0.1"):
    return CONF.replace("NAME", name).replace("MORE", more).replace("ADDRESS", address)


def serious(text, name):
    report = hadoctor.check(text=text, name=name)
    assert not report.broken
    assert not report.unreadable
    return [one for one in report.findings if one.severity > Severity.INFO]


def codes(text, name):
    return [one.code for one in serious(text, name)]


@pytest.mark.parametrize(
    "value", ["{{ ip }}", "<%= @ip %>", "${IP}", "$IP", "<IP>", "@@IP@@", "{ip}"]
)
def test_one_error_in_a_finished_file_and_none_in_a_template(value):
    crm = f"primitive vip IPaddr2 params ip={value} cidr_netmask=24 {MONITOR}\n"
    for text, name in ((conf(address=value), "corosync.conf"), (crm, "web.crm")):
        (one,) = serious(text, name)
        assert one.severity is Severity.ERROR
        assert value in one.finding.message
        assert codes(text, f"{name}.j2") == codes(text, f"templates/{name}") == []
        assert any(value in x.why for x in hadoctor.check(text=text, name=f"{name}.j2").skipped)


@pytest.mark.parametrize("statement", ['{%- from "ha/map.jinja" import ha %}', "{% set ha = 1 %}"])
def test_a_jinja_statement_makes_a_template(statement):
    text = conf("{{ ha.name }}", "tokn: 5000")
    assert codes(f"{statement}\n{text}", "corosync.conf") == ["COR005"]
    assert "COR002" in codes(f"# {statement}\n{text}", "corosync.conf")


@pytest.mark.parametrize(
    ("state", "expected"),
    [
        ("- source: salt://ha/files/corosync.conf\n    - template: jinja", []),
        ("- source: salt://ha/files/corosync.conf", ["COR002"]),
        ("- source: salt://ha/files/sbd\n    - template: jinja", ["COR002"]),
    ],
    ids=["rendered", "copied as it is", "another file"],
)
def test_a_salt_state_makes_a_template(tmp_path, state, expected):
    (tmp_path / "init.sls").write_text(f"ha:\n  file.managed:\n    {state}\n")
    name = str(tmp_path / "files" / "corosync.conf")
    assert codes(conf("{{ pillar['name'] }}"), name) == expected


def test_tags_keep_their_codes():
    (one,) = serious(conf("{{ name }}"), "corosync.conf")
    assert (one.code, one.finding.blocks) == ("COR002", Blocks.LOAD)
    assert codes(f"primitive vip IPaddr2 params ip={{{{ ip }}}} {MONITOR}\n", "a.crm") == ["PCM001"]


def test_a_placeholder_blocks_only_if_the_daemon_minds():
    (number,) = serious(conf(more="token: <TOKEN>"), "corosync.conf")
    (name,) = serious(conf("<NAME>"), "corosync.conf")
    assert (number.finding.blocks, name.finding.blocks) == (Blocks.LOAD, None)


@pytest.mark.parametrize(
    "more",
    [
        "tokn: {{ token }}",
        "{% if a %}\n{% elif b %}\n{% if c %}\n{% else %}\ntokn: 5000\n{% endif %}\n{% endif %}",
        "<% if @a -%>\n<% else -%>\ntokn: 5000\n<% end -%>",
        "<% @all.each do |one| -%>\ntokn: 5000\n<% end -%>",
        "<% unless $a { -%>\ntokn: 5000\n<% } -%>",
        "{{ if .Slow }}\ntokn: 5000\n{{ end }}",
        "{{ options }}\ntokn: 5000",
    ],
)
def test_misspelt_key(more):
    text = conf("{{ name }}", more)
    (one,) = serious(text, "corosync.conf.j2")
    assert (one.code, one.finding.at.text) == ("COR005", "tokn")


def test_fix_corrects_only_the_word():
    text = conf("{{ name }}", "{% if slow %}\ntokn: {{ token }}\n{% endif %}")
    assert fixed(text.encode(), "corosync.conf.j2") == text.replace("tokn", "token").encode()


def test_corosync_never_reads_a_template():
    (one,) = serious(conf("{{ name }}", "token = 5000"), "corosync.conf.j2")
    assert (one.code, one.finding.blocks) == ("COR003", None)


@pytest.mark.parametrize(
    "more",
    [
        "{% if a %}\ntoken: 5000\n{% else %}\ntoken: 6000\n{% endif %}",
        "{% if a == 1 %}\ntoken: 5000\n{% endif %}\n{% if a == 2 %}\ntoken: 6000\n{% endif %}",
        "{% for a in b %}{% if a.slow %}\ntoken: 5000\n{% endif %}{% endfor %}",
        "{% for a in b %}\n{{ a.key }}: {{ a.value }}\n{% endfor %}",
        "{% macro unused() %}\nnonsense\n{% endmacro %}",
        "{# tokn: 5000\n} #}",
    ],
)
def test_sound_tags(more):
    assert codes(conf(more=more), "corosync.conf.j2") == []


@pytest.mark.parametrize("rest", ["{{ more }}", "{% include 'more.j2' %}"])
def test_nothing_is_missing_if_lines_are_unknown(rest):
    text = conf("{{ name }}").partition("quorum")[0]
    assert codes(text, "corosync.conf.j2")
    assert codes(f"{text}{rest}\n", "corosync.conf.j2") == []


@pytest.mark.parametrize(
    ("text", "undefined"),
    [
        ("primitive ip_@@SID@@ Dummy\ngroup g ip_@@SID@@ web\n", ["web"]),
        ("primitive ip_@@SID@@ Dummy\ngroup g ip_HA1\n", []),
        ("primitive {{ name }} Dummy\ngroup g web\n", []),
        ("primitive a1 Dummy\n{{ resources }}\ngroup g a1 web\n", []),
        ("primitive a1 {{ agent }}\ngroup g a1 {{ others }}\n", []),
    ],
)
def test_undefined_member(text, undefined):
    found = serious(CLUSTER + text, "web.crm.j2")
    assert [one.finding.at.text for one in found if one.code == "PCM023"] == undefined


@pytest.mark.parametrize(
    ("name", "start"),
    [("a.crm.j2", "primitive {} IPaddr2 params"), ("a.sh", "pcs resource create {} IPaddr2")],
)
def test_unknown_options_may_be_the_missing_ones(name, start):
    assert "RES002" in codes(f"{start.format('vip')} nic=$NIC {MONITOR}\n", name)
    assert codes(f"{start.format('vip')} $OPTIONS nicc=eth0 {MONITOR}\n", name) == ["RES003"]
    (one,) = serious(f"{start.format('ip_${SID}')} ip=$IP nicc=eth0 {MONITOR}\n", name)
    assert not re.search(r"z[qv]\w\dz", repr(one))


@pytest.mark.parametrize(
    "text",
    [
        'primitive a Dummy params $id=p state="${HA_RSCTMP}/a" meta description="<none>"',
        "primitive a anything params binfile=/bin/sh cmdline_options='-c \"echo $HOME {x}\"'",
        'primitive a stonith:fence_ipmilan params ip=10.0.0.1 password="<Ab>$cd{{e}}"',
        "primitive __A__ Dummy",
        "primitive a Dummy\nlocation l a rule $role=Started 10: #uname eq a",
    ],
)
def test_real_values_are_no_placeholders(text):
    assert not {"PCM001", "PCM275"}.intersection(codes(text + "\n", "a.crm"))


def test_own_file_is_judged_as_the_daemon_reads_it():
    assert "COR270" not in codes(conf("<NAME>"), "/etc/corosync/corosync.conf")


def test_altered_text_with_placeholders_fails():
    assert codes(conf("<NAME>").encode("utf-16"), "corosync.conf") == ["COR270"]


def test_suppression():
    text = conf("{{ name }}", "# hadoctor: ignore[COR005, COR006]\n    tokn: 5000")
    report = hadoctor.check(text=text, name="corosync.conf.j2")
    assert (report.suppressed, report.unused) == (1, ())


def test_a_condition_may_keep_a_statement_to_one_round():
    text = f"""{CLUSTER}{{% for app in apps %}}
{{% if app == "mail" %}}
primitive mail ocf:heartbeat:Dummy {MONITOR}
{{% endif %}}
{{% endfor %}}
"""
    assert "PCM011" not in codes(text, "cib.txt.j2")
    assert "PCM011" in codes(text + 2 * "primitive web ocf:heartbeat:Dummy\n", "cib.txt.j2")


@pytest.mark.parametrize(("condition", "reported"), [("version < 3", False), ("encrypt", True)])
def test_lines_under_a_condition_on_the_version_are_not_for_corosync_3(condition, reported):
    cipher = "    crypto_cipher: aes256\n    crypto_hash: sha256\n"
    text = conf(more="transport: udpu\n    rrp_mode: none")
    text = text.replace(cipher, f"{{% if {condition} %}}\n{cipher}{{% endif %}}\n")
    findings = hadoctor.check(text=text, name="corosync.conf.j2").findings
    assert any(finding.code == "TOT005" for finding in findings) is reported
