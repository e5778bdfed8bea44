"""What repositories of cluster setups have in them, besides plain configurations."""

from pathlib import Path

import pytest

SETUP = """#!/bin/sh
pcs cluster setup web n1 n2 n3
pcs property set stonith-enabled=true
pcs resource create www systemd:nginx
"""
FENCING = "#!/bin/sh\npcs stonith create fence fence_xvm pcmk_host_list='n1 n2 n3'\n"


def guide(*lines):
    return "\n".join(("```", *lines, "```\n"))


@pytest.mark.parametrize(
    ("other", "missing"),
    [(FENCING, False), (SETUP + FENCING, True), ("#!/bin/sh\npcs status\n", True)],
)
def test_another_script_may_have_the_fence_devices(cli, other, missing):
    Path("setup.sh").write_text(SETUP)
    Path("other.sh").write_text(other)
    assert ("FEN002" in cli("check setup.sh").out) is missing


def test_a_drbd_resource_is_no_crm_statement(cli):
    drbd = guide("resource r0 {", "  protocol C;", "}")
    Path("a.md").write_text(guide("crm configure property stonith-timeout=90") + drbd)
    done = cli("check a.md")
    assert (done.code, "r0" in done.out) == (0, False)


@pytest.mark.parametrize(
    "text",
    [
        "%name ip\n%required\n%% id\n%generate\nprimitive %_:id ocf:heartbeat:IPaddr2\n",
        "version: 2.2\nshortdesc: IP\nactions:\n  - cib: |\n      primitive a ocf:heartbeat:Dummy\n",
    ],
)
def test_recipes_of_the_crm_shell_are_no_crm_text(cli, text):
    Path("recipe").write_text(text)
    done = cli("check recipe")
    assert done.code == 3
    assert "script or template of the crm shell" in done.out + done.err


@pytest.mark.parametrize("word", ["ip='$a'", "'ip=$a'", "ip=1'$a'", "ip='`a`'"])
def test_single_quotes_hold_no_variable(cli, word):
    Path("a.pcs").write_text(f"pcs resource create vip IPaddr2 {word}\n")
    assert "what depends on" not in cli("check a.pcs -v").out
    Path("a.pcs").write_text(Path("a.pcs").read_text().replace("'", '"'))
    assert "what depends on" in cli("check a.pcs -v").out


def test_it_is_corosync_that_rejects_what_pcs_writes(cli):
    Path("a.pcs").write_text("pcs cluster setup web n1 n2 n3 totem join=10\n")
    assert cli("check a.pcs").out.startswith("corosync will not start with")


def test_a_template_that_cannot_be_read_does_not_pass(cli):
    Path("corosync.conf.j2").write_text("totem {\n{% if a %}\nversion: 2\n}\n")
    done = cli("check corosync.conf.j2")
    assert done.code == 3
    assert "tags do not fit" in done.out + done.err


def test_translations_share_their_findings(cli):
    for name in ("de.md", "en.md"):
        Path(name).write_text(guide("pcs property set stonith-enabled=false"))
    out = cli("check .").out
    assert out.count("fencing is off") == 1
    assert "also in: ./en.md:2" in out
    assert cli("check . --full").out.count("fencing is off") == 2
