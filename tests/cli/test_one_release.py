"""A configuration gets the same release and findings by name, alone in a folder, and on standard input."""

import json
import re
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hadoctor.collect.probe import local_releases
from tests.cli.here import hadoctor
from tests.cli.test_corosync_2 import COROSYNC_1, NAMED, OLD
from tests.distributions import FIXTURES

CONFS = st.builds(
    lambda text, lines: (
        "corosync.conf",
        text.replace("version: 2", "\n".join(("version: 2", *lines))),
    ),
    st.sampled_from([OLD, NAMED, COROSYNC_1, (FIXTURES / "tutorial/corosync.conf").read_text()]),
    st.lists(
        st.sampled_from(["secauth: on", "tokn: 1", "token: 3s", "link_mode: passive"]),
        unique=True,
        max_size=2,
    ),
)
DUMPS = st.builds(
    lambda agent, version, option: (
        "cluster.crm",
        f"node a\nnode b\nprimitive app {agent}\nproperty stonith-enabled=true {version} {option}\n",
    ),
    st.sampled_from(["Dummy", "ocf:heartbeat:clvm", "Dummy params target-role=Started"]),
    st.sampled_from(["dc-version=1.1.24", "", "dc-version=2.1.5", "dc-version=3.0.0"]),
    st.sampled_from(["default-resource-stickiness=9", "", "expected-quorum-votes=2"]),
)
INSTALLED = st.sampled_from(
    [{}, {"corosync": "3.1.9", "pacemaker": "3.0.0"}, {"corosync": "2.4.6"}]
)


def answer(folder, argument, text):
    output = folder.parent / "report.json"
    done = hadoctor(
        "check", "--no-config", argument, f"--output=json={output}", stdin=text, cwd=folder
    )
    report = json.loads(output.read_text())
    output.unlink()
    findings = [
        (item["code"], item["line"], item["severity"], item["message"])
        for item in report["findings"]
    ]
    (summary,) = re.findall(r".*\(target: .*\)", done.stdout)
    return done.returncode, sorted(findings), summary


@given(file=CONFS | DUMPS, installed=INSTALLED)
def test_the_way_in_does_not_matter(file, installed):
    name, text = file
    with TemporaryDirectory() as path, pytest.MonkeyPatch.context() as patch:
        patch.delenv(local_releases.IGNORE_INSTALLED)
        patch.setattr(local_releases, "_installed", lambda: installed)
        folder = Path(path, "cluster")
        folder.mkdir()
        (folder / name).write_text(text)
        named, found, piped = (answer(folder, argument, text) for argument in (name, ".", "-"))
    assert named == found == piped


def test_the_files_of_the_tutorial_get_no_second_opinion_in_their_folder():
    out = hadoctor("check", "--no-config", ".", cwd=FIXTURES / "tutorial").stdout
    assert "TOT001 transport udpu" in out
    assert "for corosync 2" not in out
