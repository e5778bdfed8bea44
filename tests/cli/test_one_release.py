"""A configuration gets the same release and findings by name, alone in a folder, and on standard input."""

import json
import re
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from hadoctor.collect.probe import local_releases
from tests.cli.here import hadoctor
from tests.cli.test_certainty import IGNORE, RELEASE, REMOVED
from tests.cli.test_corosync_2 import COROSYNC_1, NAMED, OLD
from tests.cli.test_hook_policy import FENCING_OFF, FURTHER_COMMANDS, RESOURCES, SETUP, playbook
from tests.cli.test_target import cib
from tests.distributions import FIXTURES
from tests.generated import rounds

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
CIBS = st.builds(
    lambda schema, version, agent: (
        "cib.xml",
        cib(schema, version=version).replace(
            "<resources/>",
            f'<resources><primitive id="a" class="ocf" provider="heartbeat" type="{agent}"/></resources>',
        ),
    ),
    st.sampled_from(["3.9", "1.2", "4.0"]),
    st.sampled_from(["1.1.24", "", "2.1.5", "3.0.0"]),
    st.sampled_from(["Dummy", "clvm", "IPaddr2", "IPadr2"]),
)
NOTATIONS = [
    lambda commands: ("setup.sh", f"#!/bin/sh\n{commands}"),
    lambda commands: ("site.yml", playbook(commands)),
    lambda commands: ("site.yml", f"# The mail cluster\n\n---\n{playbook(commands)}"),
    lambda commands: ("site.yml", playbook(commands).replace("\n", "\n  when: is_new\n")),
]
COMMANDS = st.builds(
    lambda notation, setup, further: notation(setup + RESOURCES + "".join(further)),
    st.sampled_from(NOTATIONS),
    st.sampled_from([SETUP, "", SETUP.replace("setup", "setup --name")]),
    st.lists(st.sampled_from(sorted({*FURTHER_COMMANDS} - {FENCING_OFF, IGNORE})), max_size=2),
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


def answers(file, installed):
    name, text = file
    with TemporaryDirectory() as path, pytest.MonkeyPatch.context() as patch:
        patch.delenv(local_releases.IGNORE_INSTALLED)
        patch.setattr(local_releases, "_installed", lambda: installed)
        folder = Path(path, "cluster")
        folder.mkdir()
        (folder / name).write_text(text)
        return [answer(folder, argument, text) for argument in (name, ".", "-")]


@given(file=CONFS | DUMPS | CIBS, installed=INSTALLED)
def test_the_way_in_does_not_matter(file, installed):
    named, found, piped = answers(file, installed)
    assert named == found == piped


@pytest.mark.slow
@settings(max_examples=rounds(20))
@given(file=COMMANDS, installed=INSTALLED)
@example(file=NOTATIONS[2](SETUP + RESOURCES), installed={})
@example(file=NOTATIONS[0](REMOVED), installed={"pcs": "0.9.169"})
def test_the_way_in_does_not_matter_for_commands(file, installed):
    named, found, piped = answers(file, installed)
    assert named == found == piped


@pytest.mark.parametrize("notation", NOTATIONS[:2])
@pytest.mark.parametrize("commands", [REMOVED, FENCING_OFF + IGNORE, SETUP + RESOURCES + IGNORE])
def test_a_search_only_lowers_the_errors_that_may_be_intended(notation, commands):
    """The exit codes with `--fail-on error` depend on this difference."""
    named, found, piped = answers(notation(commands), {})
    assert named == piped != found
    assert named[0] == found[0]
    assert [
        (code, line, level.replace("error", "warning"), text)
        for code, line, level, text in named[1]
    ] == [(*fields, text.removesuffix(f" {RELEASE}")) for *fields, text in found[1]]


def test_the_files_of_the_tutorial_get_no_second_opinion_in_their_folder():
    out = hadoctor("check", "--no-config", ".", cwd=FIXTURES / "tutorial").stdout
    assert "TOT001 transport udpu" in out
    assert "for corosync 2" not in out
