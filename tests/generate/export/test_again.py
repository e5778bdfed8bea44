"""A further export adopts a live change, and keeps everything else in the files."""

from __future__ import annotations

import pytest

from .cluster import KEY, PASSWORD, SPARE, Site, meta, params

HAND_WRITTEN = """\
# The shop's cluster.
node 1: n1
node 2: n2 attributes site=west

# The service
group web vip app meta target-role=Started
primitive app ocf:heartbeat:anything binfile=/usr/bin/app cmdline_options="******"
# The address is in DNS.
primitive vip ocf:heartbeat:IPaddr2 ip=10.0.0.9 op monitor timeout=30 interval=10
location prefer-n1 web 50: n1

# Only for tests.
primitive spare ocf:pacemaker:Dummy
primitive batch ocf:pacemaker:Dummy meta target-role=stopped

primitive fence stonith:fence_ipmilan ip=10.0.1.1 username=ha password=****** pcmk_host_list="n1 n2"
primitive backup-fence stonith:fence_ipmilan ip=10.0.1.2 username=ha password_script=/etc/ha/password
fencing_topology n1: fence n2: fence
property cluster-name=shop
# The end.
"""


@pytest.fixture
def exported(site: Site, name: str) -> Site:
    site.export(name)
    site.commit()
    return site


@pytest.fixture
def hand_written(site: Site) -> Site:
    (site.root / "out").mkdir()
    (site.root / "out/shop.crm").write_text(HAND_WRITTEN)
    assert site.export().returncode == 0
    site.commit()
    return site


def adopt(site: Site) -> list[str]:
    done = site.export()
    assert (done.returncode, done.stderr) == (0, "")
    return site.diff()


def test_a_file_that_means_the_same_stays(hand_written: Site) -> None:
    assert set(hand_written.files()) == {"corosync.conf", "shop.crm"}
    assert hand_written.files()["shop.crm"] == HAND_WRITTEN


def test_only_the_changed_statement_is_written_again(hand_written: Site) -> None:
    hand_written.change('timeout="30s"', 'timeout="45s"')
    assert [line[0] for line in adopt(hand_written)] == ["-", "+", "+", "+"]
    assert "# The address is in DNS.\nprimitive vip " in hand_written.files()["shop.crm"]


def test_a_removed_statement_takes_its_comment_along(hand_written: Site) -> None:
    hand_written.change(SPARE, "")
    assert adopt(hand_written) == ["-# Only for tests.", "-primitive spare ocf:pacemaker:Dummy"]


def test_a_new_statement_follows_its_kind(hand_written: Site) -> None:
    hand_written.change(SPARE, SPARE + SPARE.replace("spare", "more"))
    assert adopt(hand_written) == ["+primitive more ocf:pacemaker:Dummy"]
    assert "Dummy\nprimitive more" in hand_written.files()["shop.crm"]


@pytest.mark.parametrize(
    ("old", "new", "most"),
    [
        ('timeout="30s"', 'timeout="45s"', 2),
        (SPARE, "", 1),
        ("</group>", SPARE.replace("spare", "more") + "</group>", 3),
        (SPARE, SPARE.replace("/>", f">{meta('s', 'is-managed', 'false')}</primitive>"), 6),
        ('name="maintenance-mode" value="true"', 'name="batch-limit" value="7"', 3),
        ('<meta_attributes id="empty"/>', meta("d", "resource-stickiness", "9"), 5),
        ('<fencing-level id="l2" target="n2" index="1" devices="fence"/>', "", 3),
        ('score="50"', 'score="70"', 2),
        ('value="west"', 'value="east"', 2),
        ("token: 3000", "token: 5000", 2),
        ("    token: 3000\n", "", 1),
        ("    two_node: 1\n", "    two_node: 1\n    wait_for_all: 0\n", 1),
        ("nodelist {", "nodelist {\nnode {\nname: n0\nnodeid: 9\nring0_addr: 10.0.0.7\n}", 5),
    ],
)
def test_a_small_change_gives_a_small_diff(exported: Site, old: str, new: str, most: int) -> None:
    exported.change(old, new)
    assert 0 < len(adopt(exported)) <= most
    assert exported.export().stdout.count("unchanged") == 2


def test_a_resource_joins_a_group(exported: Site) -> None:
    exported.change(SPARE, "")
    exported.change("</group>", f"{SPARE}</group>")
    assert len(adopt(exported)) == 2


@pytest.mark.parametrize(
    ("old", "new"), [(PASSWORD, "Rb7mx2Qd"), (KEY, KEY[::-1]), ('"on"', '"off"')]
)
def test_changes_that_the_files_do_not_show(exported: Site, old: str, new: str) -> None:
    exported.change(old, new)
    assert adopt(exported) == []


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_comments_and_line_ends_stay(site: Site, line_end: str) -> None:
    site.export("cluster.xml")
    site.edit("cluster.xml", "<operations>", "<operations>\n<!-- slow -->")
    site.edit("corosync.conf", "    token: 3000", "# for VMs\n\ttoken:3000")
    for name in site.files():
        site.edit(name, "\n", line_end)
    site.commit()
    before = site.files()
    site.change('timeout="30s"', 'timeout="45s"')
    site.change("3000", "5000")
    adopt(site)
    assert site.files() == {
        name: text.replace("30s", "45s").replace("3000", "5000") for name, text in before.items()
    }


@pytest.mark.parametrize(("old", "new"), [("/usr/bin/app", "/opt/app"), ('id="app"', 'id="api"')])
def test_what_the_user_has_masked_stays_masked(site: Site, name: str, old: str, new: str) -> None:
    site.export(name)
    site.edit(name, "-x ${HOME}/abc", "******")
    assert site.export().stdout.count("unchanged") == 2
    site.commit()
    site.change(old, new)
    assert adopt(site)
    assert "abc" not in site.files()[name]


def test_a_password_in_the_file_stays_until_the_cluster_has_another(site: Site, name: str) -> None:
    site.export(name)
    site.edit(name, "******", PASSWORD)
    site.edit("corosync.conf", "******", KEY)
    site.commit()
    assert adopt(site) == []
    site.change(PASSWORD, "Rb7mx2Qd")
    site.change(KEY, KEY[::-1])
    assert ["******" in line for line in adopt(site)] == [False, True, False, True]


def test_only_new_free_text_is_listed(exported: Site) -> None:
    exported.change(SPARE, SPARE.replace("/>", f">{params('s', extra='a b')}</primitive>"))
    out = exported.export().stdout
    assert ("extra" in out, "cmdline_options" in out) == (True, False)


def test_the_configuration_without_a_cib_around_it(site: Site) -> None:
    site.export("cluster.xml")
    lines = site.files()["cluster.xml"].splitlines(keepends=True)
    (site.root / "out/cluster.xml").write_text("".join(lines[1:-2]))
    site.commit()
    site.change('score="50"', 'score="70"')
    assert len(adopt(site)) == 2


def test_a_damaged_file_that_is_committed_is_written_anew(exported: Site, name: str) -> None:
    before = exported.files()
    exported.edit(
        name,
        "primitive",
        "primitve",
    )
    exported.commit()
    assert exported.export().returncode == 0
    assert exported.files() == before
