"""The commands recognise an input in each of its valid forms, or refuse all of it."""

import json
import tarfile
from itertools import permutations
from pathlib import Path

import pytest

from hadoctor.collect.inputs.notations import begins_like_saved_facts

FIXTURES = Path(__file__).parents[2] / "fixtures"
SAVED = json.loads(min((FIXTURES / "demo/facts").glob("*.json")).read_text())


def test_saved_facts_may_have_their_keys_in_any_order():
    for keys in permutations(SAVED):
        assert begins_like_saved_facts(
            json.dumps({key: SAVED[key] for key in keys})[:1000].encode()
        )
    assert not begins_like_saved_facts(b'{"node": "n1", "texts": {"title": "a"}}')


@pytest.mark.parametrize("command", ["diagnose --no-config n1.json", "history n1.json"])
def test_sorted_keys_give_the_same_answer(cli, monkeypatch, command):
    monkeypatch.setattr("hadoctor.scheduler.simulate._LocalRunner.run", lambda *_: "not installed")
    answers = []
    for sort_keys in (False, True):
        Path("n1.json").write_text(json.dumps(SAVED, sort_keys=sort_keys, indent=1))
        done = cli(command)
        answers.append((done.code, done.out, done.err))
    assert answers[0] == answers[1]


@pytest.mark.parametrize("command", ["diagnose --no-config cib.xml", "why a cib.xml"])
def test_a_status_with_too_many_attributes_is_refused(cli, monkeypatch, command):
    monkeypatch.setattr("hadoctor.syntax.xml.MAX_ATTRIBUTES", 5000)
    operations = '<lrm_rsc_op id="a_last_0" operation="start" rc-code="0"/>\n' * 2000
    Path("cib.xml").write_text(
        '<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources/><constraints/>'
        f'</configuration><status><node_state id="1">\n{operations}</node_state></status></cib>\n'
    )
    done = cli(command)
    assert done.code == 3
    assert "attributes in a CIB with its status; the limit is 5,000" in done.out + done.err


def test_a_backup_with_too_many_entries_is_refused(cli):
    with tarfile.open("backup.tar", "w") as backup:
        backup.add(FIXTURES / "tutorial/corosync.conf", "corosync.conf")
        for number in range(100):
            backup.addfile(tarfile.TarInfo(f"uidgid.d/{number}"))
    done = cli("check --no-config backup.tar")
    assert done.code == 3
    assert "more than 100 entries" in done.out + done.err
