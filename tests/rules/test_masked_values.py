"""In a file, the value `******` stands for the one that the cluster has, so no rule judges it."""

from __future__ import annotations

import pytest

import hadoctor

CONF = "totem {\n version: 2\n crypto_cipher: aes256\n crypto_hash: sha256\n key: VALUE\n}\n"
VMS = "".join(f'primitive {name} VirtualDomain params config="VALUE"\n' for name in "ab")


def codes(text: str, name: str, value: str) -> set[str]:
    report = hadoctor.check(text=text.replace("VALUE", value), name=name)
    return {reported.code for reported in report.findings}


@pytest.mark.parametrize(
    ("text", "name", "wrong", "expected"),
    [
        (CONF, "corosync.conf", "*******", {"SEC008", "SEC020"}),
        ('primitive db pgsql params rep_mode="VALUE"\n', "a.crm", "fast", {"RES010"}),
        (VMS, "a.crm", "/etc/vm.xml", {"RES011"}),
        ('primitive vip IPaddr2 params ip="VALUE"\n', "a.crm", "****", {"PCM275"}),
    ],
)
def test_only_the_mask_is_excused(text: str, name: str, wrong: str, expected: set[str]) -> None:
    masked, other = codes(text, name, "******"), codes(text, name, wrong)
    assert expected <= other
    assert masked <= other - expected


@pytest.mark.parametrize("prefix", ["", "n1.json:"])
def test_the_mask_is_no_key_on_a_node(prefix: str) -> None:
    assert "SEC020" in codes(CONF, f"{prefix}/etc/corosync/corosync.conf", "******")
