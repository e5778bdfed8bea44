"""Changes and the inventory keep secrets, also where other users control the files."""

import os

import pytest

from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.collect.inputs.snapshot_secrets import mask_messages
from hadoctor.collect.probe.changes import files
from hadoctor.collect.probe.inventory import with_inventory
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.tasks.changed_files import diff_with_copy
from hadoctor.collect.probe.tasks.redaction import redact_line
from hadoctor.collect.probe.world import Mounts
from hadoctor.facts.node.cluster import ClusterState, Failure
from hadoctor.facts.node.inventory import Inventory
from tests.collect.probe.test_changes import changed, said
from tests.collect.probe.test_inventory import RESOURCES, inventory
from tests.collect.probe.worlds import world


@pytest.fixture
def etc(tmp_path_factory):
    folder = tmp_path_factory.mktemp("etc")
    (folder / "a.conf").write_text("port 80\n")
    return folder


@pytest.fixture
def hidden(tmp_path_factory):
    file = tmp_path_factory.mktemp("home") / "a.conf"
    file.write_text("hunter2\n")
    return file


@pytest.mark.parametrize(
    "text",
    [
        "password:\n  hunter2",
        "db:\n  password: |\n    one\n\n    hunter2",
        "secret = \\\nhunter2",
        "<password>\nhunter2\n</password>",
        "bindpw hunter2",
        "DB_PW=hunter2",
        "db1:5432:shop:app:hunter2",
        "admin:$apr1$abc$hunter2",
        "dsn app:hunter2@tcp(db1)/shop",
        "connect scott/hunter2@db1",
        "ExecStart=curl -u admin:hunter2 db1",
        "ldapsearch -w hunter2",
        '<add value="hunter2" key="password"/>',
    ],
)
def test_a_secret_in_a_difference(etc, text):
    (etc / "new").write_text(f"{text}\nport 81\n")
    found = diff_with_copy(Machine(), f"{etc}/new", f"{etc}/a.conf")
    assert "+ port 81" in found
    assert "hunter2" not in str(found)


@pytest.mark.parametrize(
    "line", ["fd00:10:0:0:0:0:0:1", "ring0_addr: fd00:10:1:2::1", "systemctl stop getty@tty1"]
)
def test_what_only_resembles_a_secret(line):
    assert redact_line(line) == line


@pytest.mark.parametrize(
    "command",
    [
        "sed -i s/hunter2/hunter3/ /etc/shop.conf",
        "fence_ipmilan -p 'my hunter2' -o status",
        "crm_resource -r f -v hunter2 --set-parameter passwd",
    ],
)
def test_a_secret_in_a_command(command):
    (found,) = said((0, f"sudo:    alice : PWD=/ ; USER=root ; COMMAND=/usr/bin/{command}"))
    assert "hunter" not in found


@pytest.mark.parametrize("make", [os.symlink, os.link, lambda _, path: os.mkfifo(path)])
def test_a_backup_that_is_something_else(etc, hidden, make):
    hidden.chmod(0o600)
    make(hidden, etc / "a.conf.bak")
    assert changed(etc)["a.conf was edited"] == ()


def test_another_file_of_the_same_name(etc, hidden, monkeypatch):
    monkeypatch.setattr(files, "BACKUP_FOLDERS", (str(hidden.parent),))
    assert changed(etc) == {"a.conf was edited": ()}
    hidden.write_text("port 80\nhost a\n")
    assert changed(etc)["a.conf was edited"][0] == "- host a"


def test_a_folder_that_is_a_link(etc, hidden):
    (hidden.parent / "a.conf.bak").write_text("x\n")
    (etc / "d").symlink_to(hidden.parent)
    assert diff_with_copy(Machine(), f"{etc}/d/a.conf", f"{etc}/d/a.conf.bak") == ()


def test_a_file_that_becomes_a_link_while_it_is_read(etc, hidden):
    class Raced(Machine):
        def read(self, path, size=0):
            if path.endswith(".bak"):
                os.remove(path)
                os.symlink(hidden, path)
            return super().read(path, size)

    (etc / "a.conf.bak").write_text("port 79\n")
    assert diff_with_copy(Raced(), f"{etc}/a.conf", f"{etc}/a.conf.bak") == ()


@pytest.mark.parametrize(("name", "mode"), [(b"config", 0o600), (b"passwd_script", 0o755)])
def test_no_digest_from_which_a_secret_could_be_guessed(name, mode):
    cib = NodeText(CIB, RESOURCES.replace(b'"config"', b'"%s"' % name))
    state = {"/etc/my.cnf": ("file", mode, "root", "root", 13, 0.0)}
    host = world({"/etc/my.cnf": "echo hunter2\n"}, stats=state, measures=[Mounts({})])
    found = with_inventory(host, NodeSnapshot("n1", 0, {CIB: cib}, {})).facts[Inventory]
    assert [one.digest for one in found.files if one.path == "/etc/my.cnf"] == [None]


def test_secrets_in_the_inventory():
    found = inventory(
        {
            "/proc/cmdline": 'quiet rootpw=hunter2 password="my hunter2"\n',
            "/etc/default/pacemaker": "DB_PW=hunter2\nPCMK_debug=yes\n",
        }
    )
    assert "hunter2" not in str(found)
    assert "/etc/default/pacemaker, line 'PCMK_debug=yes'" in found.settings


def test_a_password_of_the_cib_in_the_lines_of_an_agent():
    cib = RESOURCES.replace(b'"binary" value="/nfs/mysqld"', b'"test_passwd" value="hunter22"')
    failure = Failure("db", "start", "n1", 1, logged=("mysql -phunter22 failed",))
    facts = {ClusterState: ClusterState("n1", failures=(failure,))}
    found = mask_messages(NodeSnapshot("n1", 0, {CIB: NodeText(CIB, cib)}, facts)).facts[
        ClusterState
    ]
    assert found.failures[0].logged == ("mysql -p******** failed",)
