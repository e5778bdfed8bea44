"""An export never loses what the directory has, and never writes outside of it."""

from __future__ import annotations

import os
import pwd

import pytest

from hadoctor.generate.export import directory
from tests.required import require

from .cluster import Site


def assert_refused(site: Site, *names: str) -> None:
    before = site.files()
    assert site.export(*names).returncode == 2
    assert site.files() == before


@pytest.fixture
def outdated(site: Site, name: str) -> Site:
    """Both files differ from the cluster, and are not in Git yet."""
    site.export(name)
    site.change("3000", "5000")
    site.change('score="50"', 'score="70"')
    return site


def test_outside_git(outdated: Site) -> None:
    assert_refused(outdated)


@pytest.mark.parametrize("is_staged", [False, True])
def test_never_committed(outdated: Site, *, is_staged: bool) -> None:
    outdated.git("init")
    if is_staged:
        outdated.git("add", ".")
    assert_refused(outdated)


@pytest.mark.parametrize("is_staged", [False, True])
def test_an_edit_in_one_file_keeps_both(outdated: Site, name: str, *, is_staged: bool) -> None:
    outdated.commit()
    outdated.edit(name, "10.0.0.9", "10.0.0.8")
    if is_staged:
        outdated.git("add", ".")
    assert_refused(outdated)
    outdated.commit()
    assert outdated.export().returncode == 0


def test_git_cannot_be_asked(outdated: Site) -> None:
    outdated.commit()
    (outdated.root / ".git/config").write_text("[broken")
    assert_refused(outdated)


def test_an_edit_during_the_export(
    outdated: Site, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    outdated.commit()
    conf, sync = outdated.files()["corosync.conf"], os.fsync

    def edit(handle: int) -> None:
        sync(handle)
        (outdated.root / "out" / name).write_text("# mine\n")

    monkeypatch.setattr(directory.os, "fsync", edit)
    assert outdated.export().returncode == 2
    assert outdated.files() == {"corosync.conf": conf, name: "# mine\n"}


@pytest.mark.parametrize("exists", [False, True])
@pytest.mark.parametrize("link", ["corosync.conf", "cluster.xml"])
def test_a_symbolic_link_is_not_followed(site: Site, link: str, *, exists: bool) -> None:
    (site.root / "out").mkdir()
    (site.root / "out" / link).symlink_to("../target")
    if exists:
        (site.root / "target").write_text("# other\n")
    site.commit()
    assert_refused(site)
    assert site.git("status", "--porcelain") == ""


@pytest.mark.parametrize("kept", ["corosync.conf", "cluster.xml"])
def test_the_files_of_another_cluster(site: Site, kept: str) -> None:
    site.export("cluster.xml")
    for name in set(site.files()) - {kept}:
        (site.root / "out" / name).unlink()
    site.commit()
    site.change("shop", "mail")
    assert_refused(site)


def test_a_second_pacemaker_file_is_not_added(site: Site) -> None:
    site.export("cluster.crm")
    assert_refused(site, "cluster.xml")


def test_other_files_are_left_alone(site: Site) -> None:
    others = {"README.md": "# Shop\n", "extra.crm": "primitive a Dummy\n", "pom.xml": "<a/>\n"}
    (site.root / "out").mkdir()
    for name, text in others.items():
        (site.root / "out" / name).write_text(text)
    assert site.export().returncode == 0
    assert site.files().items() > others.items()


def test_the_cluster_s_own_directory(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(directory, "_LIVE_DIRECTORIES", (str(site.root / "out"),))
    assert_refused(site)


def test_a_file_in_the_place_of_the_directory(site: Site) -> None:
    (site.root / "file").write_text("")
    assert [site.export(to=path).returncode for path in ("file", "file/a")] == [2, 2]


@pytest.mark.real
@pytest.mark.parametrize("is_own", [False, True])
def test_under_sudo(site: Site, monkeypatch: pytest.MonkeyPatch, *, is_own: bool) -> None:
    """The user only gets files where that user could have created them."""
    require(None if os.geteuid() == 0 else "needs root")
    user = pwd.getpwnam("nobody").pw_uid
    monkeypatch.setenv("SUDO_USER", "nobody")
    os.chown(site.root, user if is_own else 0, -1)
    assert site.export(to="a/b").returncode == 0
    assert {path.stat().st_uid for path in site.root.rglob("*")} == {user if is_own else 0}
