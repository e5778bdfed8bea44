"""The real dpkg and rpm, and the zip, in namespaces whose changes end with the test."""

import json
import shutil
import subprocess
import sys
import sysconfig
import zipfile

import pytest

from tests.cli import here
from tests.cli.test_site_rules import FILE, RULE
from tests.required import require
from tests.stacks.stack import CHECKOUT

from .namespace import OVERLAYS, isolated
from .questions import assert_answered, script

pytestmark = pytest.mark.real

EXAMPLE = CHECKOUT / "fixtures/tutorial"
JOURNAL = CHECKOUT / "fixtures/released/journal"
REPAIRS = "/var/lib/hadoctor/repairs"
# Debian's rpm does not know about the packages that dpkg has installed.
RPM = "rpm --dbpath $PWD/layers/rpm --nodeps"
MANAGERS = {
    "deb": ("dpkg --no-triggers -i", "dpkg --no-triggers -r"),
    "rpm": (f"{RPM} -U", f"{RPM} -e"),
}


def older(kind, stage, folder):
    """A package to upgrade from, with the same scripts, and a module that has since been removed."""
    trees = ("lib", "html", "doc")
    left_out = shutil.ignore_patterns("downloads", *trees)
    shutil.copytree(stage, folder, ignore=left_out)
    for tree in trees:
        (folder / tree / "removed").mkdir(parents=True)
        (folder / tree / "removed/module.py").touch()
    nfpm = f"{sysconfig.get_path('scripts')}/nfpm"
    subprocess.run(
        [nfpm, "package", "--config", CHECKOUT / "packaging/nfpm.yaml", "--packager", kind],
        cwd=folder,
        env={"VERSION": "0.1.0", "RELEASE": "1", "PACKAGER": "hadoctor"},
        check=True,
    )
    return folder


@pytest.mark.parametrize("kind", MANAGERS)
def test_install_upgrade_remove(kind, dist, tmp_path):
    install, remove = MANAGERS[kind]
    require(None if shutil.which(install.split()[0]) else f"no package manager for .{kind}")
    isolated(
        f"""{OVERLAYS}
        {install} {older(kind, dist.parent / "stage", tmp_path / "older")}/*.{kind}
        test -d /usr/lib/hadoctor/removed/__pycache__
        mkdir /var/lib/hadoctor; cp -r {JOURNAL} {REPAIRS}
        sed -i 's/"kept"/"undone"/' {REPAIRS}/*/entry.json
        {install} {dist}/*.{kind}
        test ! -e /usr/lib/hadoctor/removed
        test -d {REPAIRS}
        test $(find /usr/lib/hadoctor -name '*.py' | wc -l) = $(find /usr/lib/hadoctor -name '*.pyc' | wc -l)
        test -z "$(find /usr/lib/hadoctor ! -user root -o -perm /022 -o ! -perm -004)"
        echo 'raise SystemExit(9)' > json.py
        PYTHONPATH=. /usr/bin/hadoctor check --exit-zero --format sarif {EXAMPLE} > sarif
        test -f /usr/lib/hadoctor/hadoctor/py.typed
        test -s /usr/share/hadoctor/rules/TOT001.html
        {script("/usr/bin/hadoctor", tmp_path)}
        {remove} hadoctor
        find layers -path 'layers/usr/*' -type f -o -name '*hadoctor*' ! -type c > left
        """,
        tmp_path,
    )
    rules = json.loads((tmp_path / "sarif").read_text())["runs"][0]["tool"]["driver"]["rules"]
    assert "file:///usr/share/hadoctor/rules/TOT001.html" in [one["helpUri"] for one in rules]
    assert (tmp_path / "left").read_text() == ""
    assert_answered(tmp_path)


def test_removal_keeps_what_can_still_be_undone(tmp_path):
    said = isolated(
        f"""{OVERLAYS}
        mkdir /var/lib/hadoctor; cp -r {JOURNAL} {REPAIRS}
        sh {CHECKOUT}/packaging/scripts/clean.sh remove
        diff -r {JOURNAL} {REPAIRS}
        """,
        tmp_path,
    )
    assert "keeping /var/lib/hadoctor" in said


@pytest.mark.parametrize(
    "arguments",
    [
        f"check --exit-zero --format brief {EXAMPLE}",
        f"check --exit-zero --format brief {CHECKOUT}/fixtures/playbooks",
        "rule RUN008",
        "explain IPaddr2",
        "show schema",
    ],
    ids=lambda arguments: arguments.split()[0],
)
def test_the_zip_answers_like_the_checkout_without_a_writable_disk(arguments, dist):
    # -S hides the libraries of the tests.
    zipped = isolated(
        f"""for one in / /tmp /var/tmp /dev/shm ~ .; do
            mount -o remount,bind,ro "$(findmnt -fno TARGET -T $one)"
            test ! -w $one
        done
        {sys.executable} -I -S ./hadoctor.pyz {arguments}""",
        dist,
    )
    expected = here.hadoctor(*arguments.split(), cwd=dist)
    assert (0, zipped) == (expected.returncode, expected.stdout)


def test_the_zip_says_that_it_is_typed(dist):
    assert "hadoctor/py.typed" in zipfile.ZipFile(dist / "hadoctor.pyz").namelist()


def test_the_zip_answers_the_questions(dist, tmp_path):
    isolated(script(f"{sys.executable} -I -S {dist}/hadoctor.pyz", tmp_path), tmp_path)
    assert_answered(tmp_path)


def test_the_zip_shows_a_page_on_a_terminal(dist):
    """This needs rich, and the part of Pygments that is shipped."""
    command = f"{sys.executable} -I -S hadoctor.pyz rule TOT001"
    assert "totem" in isolated(f"script -qec '{command}' /dev/null", dist)


def test_the_zip_reads_its_templates(dist, tmp_path):
    hadoctor = f"{sys.executable} -I -S {dist}/hadoctor.pyz"
    isolated(f"{hadoctor} generate {CHECKOUT}/fixtures/descriptions/hana.toml -o out", tmp_path)
    assert (tmp_path / "out/install-n1.sh").is_file()
    assert "<style" in isolated(f"{hadoctor} check --exit-zero --format html {EXAMPLE}", tmp_path)


def test_the_zip_runs_and_tests_site_rules(dist, tmp_path):
    (tmp_path / FILE).parent.mkdir()
    (tmp_path / FILE).write_text(RULE)
    (tmp_path / "hadoctor.toml").write_text('rules = ["./ha-rules"]')
    (tmp_path / "corosync.conf").write_text("totem {\n version: 2\n token: 3000\n}\n")
    hadoctor = f"XDG_CONFIG_HOME=$PWD {sys.executable} -I -S {dist}/hadoctor.pyz"
    isolated(f"{hadoctor} rule trust; {hadoctor} rule test", tmp_path)
    assert "warning ACME001" in isolated(f"{hadoctor} check --exit-zero --select ACME .", tmp_path)


def test_without_python(dist):
    done = subprocess.run(
        [dist / "hadoctor.pyz"], env={"HADOCTOR_PYTHON": "/none"}, capture_output=True
    )
    assert (done.returncode, b"needs Python 3.10" in done.stderr) == (2, True)
