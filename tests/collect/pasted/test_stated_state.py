"""Faults that only the combination of well-formed lines shows, each with the nearest text that has none."""

import json
from pathlib import Path

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options


def paste(name):
    return (Path(__file__).parents[3] / "fixtures/pasted" / name / "paste.txt").read_text()


ADDRESS = paste("status-address-on-the-standby")
LOOPBACK = paste("log-ring-on-ipv6-loopback")
APART = paste("status-each-sees-the-other-offline")
HANA = paste("hana-angi-healthy")
FIRST, SECOND = APART.split("[root@elm2")
JOINED = FIRST.replace("Online: [ elm1 ]\nOFFLINE: [ elm2 ]", "Online: [ elm1 elm2 ]")
CASES = {
    "address with the primary": (ADDRESS.replace("Started elm2", "Started elm1"), "promoted on", 0),
    "second address": (
        ADDRESS + "  * rw-ip\t(ocf:heartbeat:IPaddr2):\t Started elm1\n",
        "promoted on",
        0,
    ),
    "address of another service": (
        ADDRESS + "  * web\t(ocf:heartbeat:nginx):\t Started elm2\n",
        "promoted on",
        0,
    ),
    "IPv4 loopback": (LOOPBACK.replace("::1", "127.0.0.1"), "loopback address 127.0.0.1", 1),
    "ring of loopback": (
        "corosync[1]:  [TOTEM ] A new membership (127.0.0.1:12) was formed. Members joined: 1\n",
        "loopback address 127.0.0.1",
        1,
    ),
    "corrected address": (LOOPBACK + LOOPBACK.replace("::1", "10.0.0.1"), "loopback", 0),
    "one status": (FIRST, "cannot reach each other", 0),
    "days apart": (
        f"{FIRST}[root@elm2{SECOND.replace('Tue Mar 10', 'Thu Mar 12')}",
        "cannot reach each other",
        0,
    ),
    "joined since": (APART + JOINED, "cannot reach each other", 0),
    "HANA out of sync": (HANA.replace("SOK ", "SFAIL"), "SFAIL", 1),
}


def diagnose(text, folder, capsys):
    (folder / "paste.txt").write_text(text)
    with pytest.raises(SystemExit) as ended:
        run_diagnose(
            Options(paths=(), no_config=True, format="json"), None, [str(folder / "paste.txt")]
        )
    return ended.value.code, capsys.readouterr().out


@pytest.mark.parametrize(("text", "words", "count"), CASES.values(), ids=CASES)
def test_a_variant(text, words, count, tmp_path, capsys):
    _, out = diagnose(text, tmp_path, capsys)
    assert sum(words in finding["message"] for finding in json.loads(out)["findings"]) == count


def test_hana_without_a_promoted_node_does_not_pass(tmp_path, capsys):
    code, _ = diagnose(HANA.replace("PROMOTED", "UNDEFINED"), tmp_path, capsys)
    assert code != 0
