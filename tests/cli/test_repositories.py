"""What repositories of cluster setups have in them, besides plain configurations."""

import json
from pathlib import Path

import pytest

import hadoctor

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
    assert done.code == 1
    assert "j2:2:1: error PCM286" in done.out


def test_translations_share_their_findings(cli):
    for name in ("de.md", "en.md"):
        Path(name).write_text(guide("pcs property set stonith-enabled=false"))
    out = cli("check .").out
    assert out.count("fencing is off") == 1
    assert "also in: ./en.md:2" in out
    assert "also in: ./en.md:2" in cli("check . --full").out


def test_the_files_of_several_nodes_share_their_findings(cli):
    for name in ("a.crm", "b.crm"):
        Path(name).write_text("property stonith-enabled=false\n")
    out = cli("check .").out
    assert out.count("fencing is off") == 1
    assert "also in: ./b.crm:1" in out
    assert "1 warning in 2 files" in out


AGENT = """#!/bin/sh
usage() {
cat <<END
crm configure primitive www ocf:site:www
END
}
case $1 in
monitor) exit 0;;
esac
"""
DRBD = """global {
  usage-count {{ count }};
}
options {
  on-no-quorum io-error;
  quorum {{ quorum }};
}
"""
SHOWN = guide(
    "[root@n1 ~]# pcs resource show www-clone",
    " Clone: www-clone",
    "  Meta Attrs: interleave=true # see below",
    "  Resource: www (class=systemd type=nginx)",
    "   Operations: monitor interval=20s (www-monitor-interval-20s) # this too",
)


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("agent", AGENT),
        ("corosync.conf.sh", "#!/bin/sh\ngrep -q totem /etc/corosync/corosync.conf\n"),
        ("global_common.j2", DRBD),
        ("corosync.conf_template", "totem {\n version: 2\n cluster_name: <NAME>\n}\n<NODES>\n"),
        ("a.md", SHOWN),
        ("a.md", guide("pcs resource create a lsb:a op restart interval=0s timeout=60s")),
        ("a.md", guide("pcs resource create vip IPaddr2 ip=10.0.x.x")),
        ("a.md", guide("pcs resource create vip IPaddr2 ip=VIRTUAL_IP")),
        ("a.md", guide('crm configure primitive vip IPaddr2 params ip="a.b.c.d"')),
    ],
)
def test_no_false_error(cli, name, text):
    Path(name).write_text(text)
    report = json.loads(cli(f"check {name} --format json").out)
    found = report["findings"]
    assert not report["broken"]
    assert {one["code"] for one in found if one["severity"] == "error"} == set()


def test_a_wrong_address_in_a_guide_is_an_error(cli):
    Path("a.md").write_text(guide("pcs resource create vip IPaddr2 ip=10.0.0.300"))
    assert "RES005" in cli("check a.md").out


def test_notes_that_begin_with_crm_text_are_only_listed(tmp_path):
    dump = "primitive vip IPaddr2 params ip=192.0.2.9\nproperty stonith-enabled=false\n"
    (tmp_path / "scratch").write_text(dump + "SELECT name\nFROM visits\nWHERE day > 3;\n")
    (tmp_path / "cluster").write_text(dump + "primitve web systemd:nginx\n")
    report = hadoctor.check(str(tmp_path))
    assert [one.path for one in report.unread] == [str(tmp_path / "scratch")]
    assert "PCM001" in {one.code for one in report.findings}
