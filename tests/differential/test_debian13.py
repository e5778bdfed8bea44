"""hadoctor against the programs of Debian 13, with the releases that they report as its targets."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hadoctor.generate.files import generate
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from hadoctor.target import DEFAULT_TARGETS
from tests.daemon.addresses import first_local
from tests.daemon.fixtures import CONFS, HOSTS
from tests.daemon.oracle import Oracle
from tests.differential.agreement import first_first, loads, needs_the_node, starts
from tests.differential.shell_cases import compare
from tests.examples import check, codes
from tests.generate.descriptions import sound
from tests.generated import rounds
from tests.required import require
from tests.shell.fixtures import CORPUS as CRM_CORPUS
from tests.shell.oracle import Shell
from tests.stacks.stack import DEBIAN_13

pytestmark = pytest.mark.real


@pytest.fixture(scope="module")
def versions():
    require(DEBIAN_13.why_not())
    listed = DEBIAN_13.run("dpkg-query", "--show", "corosync", "pacemaker", "crmsh").stdout
    return dict(re.findall(r"(\w+)\t([\d.]+)", listed))


@pytest.fixture(scope="module")
def targets(versions):
    return DEFAULT_TARGETS.with_found(versions, "node")


@pytest.fixture(scope="module")
def oracle(versions):
    with Oracle(HOSTS, stack=DEBIAN_13) as opened:
        yield opened


@pytest.fixture(scope="module")
def shell(versions):
    with Shell(stack=DEBIAN_13) as opened:
        yield opened


@pytest.mark.parametrize("path", CONFS, ids=lambda path: path.stem)
def test_corosync_agrees(path: Path, oracle, targets) -> None:
    data = path.read_bytes()
    report = check(data, targets=targets)
    verdict = oracle.test(data, [*first_local(data, HOSTS), *first_first(data)])
    if verdict.accepted != loads(report):
        assert needs_the_node(report, verdict.messages), (codes(report), verdict)
    elif verdict.accepted:
        started = oracle.start(data, first_local(data, HOSTS))
        if started.started != starts(report):
            assert needs_the_node(report, started.messages), (codes(report), started.messages)


@pytest.mark.parametrize("path", sorted(CRM_CORPUS.glob("*.crm")), ids=lambda path: path.stem)
def test_the_shell_agrees(path: Path, shell, targets) -> None:
    text = path.read_bytes()
    wrong = compare(text, shell.load(text), targets)
    assert wrong is None, str(wrong)


@pytest.mark.parametrize("seed", range(rounds(2)))
def test_generated_files_are_accepted(seed: int, oracle, shell, tmp_path: Path) -> None:
    series = {"pacemaker": "3.0", "crmsh": "5"}
    description = read_description(to_toml({**sound(seed), "versions": series}))
    files = generate(description).files
    tested = oracle.test(files["corosync.conf"], map(str, description.nodes[0].addresses))
    assert tested.accepted, tested
    loaded = shell.load(files["cluster.crm"])
    assert loaded.accepted, loaded.messages
    cib = tmp_path / "cib.xml"
    cib.write_text(
        f'<cib validate-with="{DEBIAN_13.schema}" epoch="1" num_updates="0" admin_epoch="0">'
        f"{loaded.cib}<status/></cib>"
    )
    for command in (("crm_verify", "--verbose"), ("crm_simulate", "--simulate")):
        done = DEBIAN_13.run(*command, "--xml-file", cib)
        assert done.returncode == 0, done
