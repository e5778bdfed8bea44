"""The crm_simulate of a node gives the answers of the one here, and keeps the node's passwords there."""

import json
import shutil

import pytest

from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.wire import decode
from hadoctor.scheduler import simulate
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.util.masks import Masks
from tests.collect.remote.standin import hadoctor
from tests.scheduler.test_reasons import settled
from tests.scheduler.verdict import available

pytestmark = pytest.mark.real
TEXT = """node 1: n1
primitive db Dummy params db_password="HUSH&<1"
primitive web Dummy
location no web rule -inf: defined #uname
property stonith-enabled=false cluster-infrastructure=corosync
"""


@pytest.fixture
def cib(ssh, tmp_path):
    """That of node n1, which is idle. Its tools read it from a file."""
    available.require()
    data = settled(TEXT)
    (tmp_path / "cib").write_bytes(data)
    files, mounts = {}, ""
    for name in ("cibadmin", "crm_mon"):
        shutil.copy(simulate.find_program(name), tmp_path)
        files[f"/bin/{name}"] = f'#!/bin/sh\nCIB_file={tmp_path}/cib exec {tmp_path}/{name} "$@"\n'
        mounts += f"mount --bind $folder/n1/bin/{name} /usr/sbin/{name}; "
    (tmp_path / "room").mkdir()
    around = f'TMPDIR=$folder/room unshare -m sh -c "{mounts}{{}}" 2>&1 | tee $folder/wire'
    ssh.node(1, files, around)
    return data


def test_diagnose_asks_the_scheduler_of_the_node(cib, ssh):
    done = hadoctor("diagnose", "--on", "n1", "--select", "RUN048", "--format", "json")
    (found,) = json.loads(done.stdout)["findings"]
    assert found["why"].startswith("location 'no' bans 'web'")
    assert "remove location 'no'" in found["fix"]["title"]
    assert len(ssh.calls) == 2  # the probes and the scheduler


def test_check_and_diagnose_agree_on_saved_facts(cib, tmp_path):
    hadoctor("show", "facts", "--on", "n1", "-o", tmp_path / "facts")
    options = tmp_path / "facts/n1.json", "--select", "RUN048", "--format", "json"
    (one,), (other,) = (
        json.loads(hadoctor(command, *options).stdout)["findings"]
        for command in ("check", "diagnose")
    )
    assert one["why"].startswith("location 'no' bans 'web'")
    assert (one["why"], one["fix"]) == (other["why"], other["fix"])


def test_passwords_stay_on_the_node_and_restart_nothing(cib, tmp_path, monkeypatch):
    masked = Masks([cib]).text(cib)
    with Scheduler(30) as here:
        assert here.run(masked).actions
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    with Scheduler(30, SshRoute("n1")) as there:
        assert there.version()
        assert there.run(masked).actions == ()
        _, graph = there.plan(masked, "--op-inject=db_stop_0@n1=0")
        assert b'db_password="***' in graph
    answers = [decode(one) for one in (tmp_path / "wire").read_bytes().split(b"\n") if b"[" in one]
    assert "db_password" in repr(answers)
    assert "HUSH" not in repr(answers)
    assert list((tmp_path / "room").iterdir()) == []
    assert list((tmp_path / "n1/var/lib/pacemaker").iterdir()) == []


def test_a_cluster_is_not_simulated_with_stars_if_cibadmin_fails(cib, tmp_path):
    (tmp_path / "cib").unlink()
    masked = Masks([cib]).text(cib)
    origin = b'crm-debug-origin="crm_simulate"', b'crm-debug-origin="do_update_resource"'
    with Scheduler(30, SshRoute("n1")) as there:
        assert there.run(masked).actions
        assert there.run(cib.replace(*origin)).actions == ()
        with pytest.raises(SchedulerError, match=r"n1: cannot simulate without .* cibadmin failed"):
            there.run(masked.replace(*origin))


def test_a_node_that_cannot_be_reached_is_tried_once(ssh):
    with Scheduler(30, SshRoute("n2")) as there:
        assert ssh.calls == []
        for _ in range(2):
            with pytest.raises(SchedulerError, match=r"^n2: "):
                there.version()
    assert len(ssh.calls) == 1
