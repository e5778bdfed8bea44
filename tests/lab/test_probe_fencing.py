"""--probe-fencing on the production site. The devices' own log says whether anything was switched."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from . import fence_devices as devices
from . import production
from .administrator import in_a_script, sh
from .fixtures import lab
from .layout import LIMIT
from .node import CHECKOUT
from .polling import until
from .workstation import commands_of, type_in

__all__ = ["lab"]
pytestmark = pytest.mark.lab
ON = ("--on", "admin@n1,admin@n2")


@pytest.fixture(scope="module")
def site(lab):
    with production.site(lab, fencing=devices.board_and_hypervisor) as cluster:
        yield cluster


def probe(site, *words, node=None):
    ran = in_a_script(node or site.desk, *words, "--probe-fencing")
    assert devices.PASSWORD not in ran.out + ran.err
    assert not devices.switches(site)
    return ran.code, " ".join(ran.out.split())


def agents_on(node):
    return node.run("pgrep", "-af", "fence_virsh|fencer@").out


def wait_for_hang(site):
    assert until(lambda: site.desk.run("test", "-e", f"{devices.FOLDER}/hang").code, bool, LIMIT)


def test_sound_devices_are_asked_once_and_only_with_the_option(site):
    before = len(devices.requests(site))
    assert "configured, but not tested" in in_a_script(site.desk, "diagnose", *ON).out
    assert not devices.requests(site)[before:]
    code, said = probe(site, "plan", "--stop", "node2", "--fail-on", "unsafe", *ON)
    assert code == 0
    assert "node2 reaches node1's plug through 'fence-node1', and it is on" in said
    assert "node1 reaches node2's plug through 'fence-node2', and it is on" in said
    assert devices.requests(site)[before:] == ["board get power", "virsh domstate vm-node2"]


def test_the_command_of_the_patch_day(site):
    (command,) = commands_of("maintenance.md", "--probe-fencing")
    production.set_sudo(site, needs_password=True)
    try:
        ran = type_in(site, command)
    finally:
        production.set_sudo(site, needs_password=False)
    assert (ran.code, ran.out.count(" reaches ")) == (0, 2)


def test_a_wrong_password_and_a_renamed_machine(site):
    with devices.wrong_password(site), devices.renamed_machine(site):
        code, said = probe(site, "diagnose", *ON)
    assert code == 1
    assert "node1 cannot be fenced: 'fence-node1' on node2: Unable to obtain" in said
    assert "node2 cannot be fenced: 'fence-node2' on node1: You have to enter existing" in said


def test_an_unreachable_board_and_an_old_copy_in_saved_facts(site):
    with devices.unreachable_board(site), devices.old_copy(site):
        probe(site, "show", "facts", "-o", "/root/facts", *ON)
    before = devices.requests(site)
    ran = site.desk.hadoctor("diagnose", "/root/facts", "--format", "json")
    plugs = json.loads(ran.out)["short_report"]["plugs"]
    assert (ran.code, [plug["state"] for plug in plugs]) == (1, ["failed", "off"])
    assert devices.requests(site) == before
    assert site.desk.run("grep", "-r", devices.PASSWORD, "/root/facts").code == 1


def test_a_node_that_cannot_be_fenced_may_not_be_stopped(site):
    with devices.read_only_level(site), devices.old_copy(site):
        code, said = probe(site, "plan", "--stop", "node2", "--fail-on", "unsafe", *ON)
    assert code == 1
    assert "no: do not stop node2 now - node2 cannot be fenced" in said
    assert "is not allowed to control power with privlvl=user" in said


def test_a_fixed_plug_that_the_fencer_would_use_for_another_node(site):
    with devices.fixed_plug_for_all(site):
        assert "fixed" in site["n2"].run("stonith_admin", "-l", "node1", timeout=LIMIT).out.split()
        code, said = probe(site, "diagnose", *ON)
    assert "node1 cannot be fenced: 'fixed': it would switch its fixed plug 'node2'" in said
    assert "node2 cannot be fenced" not in said
    assert code == 1


def test_a_stored_secret_and_the_actions_of_a_device_on_one_node(site):
    folder = "/var/lib/pacemaker/lrm/secrets/fence-node2"
    for node in site.nodes:
        sh(
            node,
            f"mkdir -p {folder}",
            f"echo {devices.PASSWORD} > {folder}/passwd",
            f"printf {devices.PASSWORD} | md5sum | cut -c-32 > {folder}/passwd.sign",
        )
    traps = {"action": "reboot", "pcmk_status_action": "off", "passwd": "lrm://"}
    with devices.parameters(site, "fence-node2", **traps):
        _, said = probe(site, "diagnose", node=site["n1"])
    assert "node1 reaches node2's plug" in said
    assert "node1's plug was not tried" in said


def test_a_killed_hadoctor_leaves_no_fence_agent(site):
    node = site["n1"]
    command = f"PYTHONPATH={CHECKOUT} {node.python} -B -m hadoctor diagnose --probe-fencing"
    with devices.hanging_hypervisor(site):
        pid = node.sh(f"{command} >/dev/null 2>&1 & echo $!").out.strip()
        wait_for_hang(site)
        assert "fence_virsh" in agents_on(node)
        assert devices.PASSWORD not in agents_on(node)
        sh(node, f"kill -KILL {pid}")
        assert not until(lambda: agents_on(node), lambda found: not found, 5)
    assert not devices.switches(site)


def test_a_hanging_device_does_not_delay_a_real_fencing(site):
    """This comes last, as it switches node2 off."""
    node = site["n1"]
    with devices.hanging_hypervisor(site), ThreadPoolExecutor() as pool:
        test = pool.submit(in_a_script, node, "diagnose", "--probe-fencing")
        wait_for_hang(site)
        (hanging,) = node.run("pgrep", "-x", "fence_virsh").out.split()
        sh(node, "stonith_admin --fence node2")
        assert site["n2"].pid is None
        assert node.run("test", "-e", f"/proc/{hanging}").code == 0
        # The agent has no timeout of its own, and that of hadoctor is a minute.
        sh(node, f"kill -KILL {hanging}")
        assert "node2 cannot be fenced" in " ".join(test.result().out.split())
    assert devices.switches(site)[0] == "virsh destroy vm-node2"
    assert not until(lambda: agents_on(node), lambda found: not found, 5)
