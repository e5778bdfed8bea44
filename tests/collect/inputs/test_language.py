"""Detecting what an input is by its content, because the names of people's files often don't tell."""

from __future__ import annotations

import gzip
import json

import pytest

from hadoctor.collect.inputs.notations import recognise
from tests.daemon.fixtures import CORPUS
from tests.shell.fixtures import CORPUS as CRM_CORPUS

CONF = (CORPUS / "good-knet-3n-01.conf").read_bytes()
CRM = (CRM_CORPUS / "cluster-web-vip-two-nodes.crm").read_bytes()
CIB = b'<cib validate-with="pacemaker-3.9"><configuration/></cib>\n'
FACTS = {"format": "hadoctor-facts-1", "node": "n1", "texts": {}, "facts": {}}
EMPTY = ("bad-comments-only.conf", "bad-empty-file.conf")


@pytest.mark.sweep
@pytest.mark.parametrize(
    "name", [path.name for path in CORPUS.glob("*.conf") if path.name not in EMPTY]
)
def test_corosync_conf(name: str) -> None:
    """Recognised even if damaged in every possible way."""
    assert recognise("x", (CORPUS / name).read_bytes()).kind == "corosync.conf"


@pytest.mark.sweep
@pytest.mark.parametrize("name", [path.name for path in CRM_CORPUS.glob("*.crm")])
def test_crm_text(name: str) -> None:
    assert recognise("x", (CRM_CORPUS / name).read_bytes()).kind == "crm"


@pytest.mark.parametrize(
    ("kind", "data"),
    [
        ("corosync.conf", b"totme {\n    version: 2\n}\n"),
        ("corosync.conf", b"logging {\n    # why\n    debug: off\n}\n"),
        ("corosync.conf", b"quorum {\n    provider: corosync_votequorum\n}\n"),
        ("corosync.conf", b"logging\n{\n    to_sislog: yes\n}\n"),
        ("corosync.conf", CONF.replace(b" {", b"\n{")),
        ("corosync.conf", b"#! managed by Puppet\n" + CONF),
        ("corosync.conf", b"#!/usr/sbin/corosync -c\n" + CONF),
        ("corosync.conf", b"# the nodes are also in <configuration>\n" + CONF),
        ("corosync.conf", CONF.replace(b"\n", b"\r")),
        ("corosync.conf", CONF.decode().encode("utf-16")),
        ("corosync.conf", b"".join(b"%6d\t%s\n" % x for x in enumerate(CONF.split(b"\n"), 1))),
        ("corosync.conf", b"> " + CONF.replace(b"\n", b"\n> ")),
        ("crm", b"\x1b[32m" + CRM.replace(b"\n", b"\x1b[0m\n\x1b[32m")),
        ("crm", b"+" + CRM.replace(b"\n", b"\n+")),
        ("crm", b"group g a b\n"),
        ("crm", CRM.replace(b"web", b"web\0", 1)),
        ("crm", b"root@n1:~# crm configure property stonith-enabled=false\n"),
        ("crm", b"#!/bin/sh\ncrm configure primitive a Dummy\n"),
        ("crm", b"#!/bin/sh\npcs cluster start --all\ncrm configure primitive a Dummy\n"),
        ("pcs", b"pcs resource create vip ocf:heartbeat:IPaddr2 ip=10.0.0.9\n"),
        ("pcs", b"pcs -f a.xml resource create a Dummy\n"),
        ("crm", b"#!/bin/sh\ncat >x <<E\n" + CONF + b"E\ncrm configure primitive a Dummy\n"),
        ("crm", b'primitive a Dummy description="see <configuration>"\n'),
        ("pcs-config", b"Cluster Name: shop\nCorosync Nodes:\n node1 node2\nPacemaker Nodes:\n"),
        ("pcs-config", b"Group: g\n  Resource: a (class=systemd type=a)\n"),
        ("cib", b"<crm_config/>"),
        ("cib", CIB),
        ("cib", b"\xef\xbb\xbf" + CIB),
        ("cib", CIB.decode().encode("utf-16")),
        ("facts", json.dumps(FACTS).encode()),
        ("facts", json.dumps(FACTS, sort_keys=True, indent=2).encode()),
        ("facts", json.dumps(FACTS).encode("utf-8-sig")),
        ("facts", json.dumps(FACTS).encode("utf-16")),
        ("facts", json.dumps(FACTS).encode("utf-16-le")),
    ],
)
def test_as_people_save_it(kind: str, data: bytes) -> None:
    assert recognise("x", data).kind == kind


FOREIGN = {
    "package.json": (b'{\n  "name": "web",\n  "files": [\n    "a",\n  ],\n}\n', "JSON"),
    "list.json": (b'[{"ifname": "lo"}]', "JSON"),
    "twice.gz": (gzip.compress(gzip.compress(CIB)), "twice"),
    "corosync.conf": (bytes(range(256)), "binary"),
    "log": (b"May 1 corosync[9]: [TOTEM ] A processor failed\n", "a log"),
    "play.yml": (b"- name: x\n  command: uptime\n", "no code block or task"),
    "pe-input-1.bz2": (b"BZh91AY&SY\0\1", "truncated"),
    "key": (bytes(range(256)), "binary"),
    "empty": (b" \n", "empty"),
    "cib.xml": (b"It says " + CIB, "'It says"),
    "tsconfig": (b'// options\n{\n  "ring0_addr": 1,\n  "a": {\n  },\n}\n', ""),
    "page": (b"<html><br></html>", "<html>"),
    "mon.txt": (b"Cluster Summary:\n  * Stack: corosync\n", "status output"),
    "cmap": (b"totem.token (u32) = 3000\n", "corosync-cmapctl"),
    "a.diff": (b"--- a/corosync.conf\n+++ b/corosync.conf\n@@ -1 +1 @@\n totem {\n", "a diff"),
    "site.py": (
        b"CONF = '''\ntotem {\n    version: 2\n}\n'''\n",
        "embedded",
    ),
    "install.sh": (b"#!/bin/sh\necho '\ntotem {\n}' >>x\n", "embedded"),
    "haproxy.cfg": (
        b"global\n    user haproxy\n    group haproxy\n    daemon\n    maxconn 9\n",
        "",
    ),
    "keepalived.conf": (b"vrrp_instance VI_1 {\n    interface eth0\n    priority 100\n}\n", ""),
    "named.conf": (b'logging {\n    channel x { file "y"; };\n};\n', ""),
    "dhcpd.conf": (b"subnet 10.0.0.0 netmask 255.0.0.0 {\n  range 10.0.0.1 10.0.0.9;\n};\n", ""),
    "main.c": (b"struct a {\n    int b;\n};\n", ""),
    "style.css": (b"node {\n    color: red;\n}\n", ""),
    "vars.yml": (b"cluster_name: web\nnodes:\n  - a\n", ""),
    "notes": (b"The order of the nodes\nis not important.\n", ""),
}


@pytest.mark.parametrize("name", FOREIGN)
def test_foreign(name: str) -> None:
    data, word = FOREIGN[name]
    found = recognise(name, data)
    assert found.kind == ""
    assert (word or "not recognised") in found.why


def test_the_name_decides_where_the_content_does_not() -> None:
    assert recognise("corosync.conf", b"# nothing\n").kind == "corosync.conf"
    assert recognise("a/web.crm", b"").kind == "crm"
