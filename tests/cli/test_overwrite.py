"""--output never replaces what the run has read."""

import shutil
from pathlib import Path

import pytest

from hadoctor.report import FORMATS
from tests.cli.test_settings import CONF, put

BUNDLES = Path(__file__).parents[2] / "fixtures" / "bundles"


@pytest.fixture
def site(cli):
    put("site/corosync.conf", CONF)
    for name in ("authkey", "hosts", "ip-addr.json", "service.d/pcmk", "corosync.conf.j2"):
        put(f"site/{name}", "{{ x }}\n" if name.endswith(".j2") else "[]\n")
    put("hadoctor.toml", 'ignore = ["SEC"]\n')
    Path("link").symlink_to("site/corosync.conf")
    shutil.copy(BUNDLES / "fenced-sos2.tar.xz", "sos.tar.xz")
    Path("facts").mkdir()
    shutil.copy(BUNDLES / "fenced-live2.json", "facts/n2.json")
    cli("check site --write-baseline b.json")


@pytest.mark.usefixtures("site")
@pytest.mark.parametrize(
    ("command", "file"),
    [
        *(("check site", f"site/{name}") for name in ("corosync.conf", "authkey", "hosts")),
        *(("check site", f"site/{name}") for name in ("ip-addr.json", "service.d/pcmk")),
        ("check site", "site/corosync.conf.j2"),
        ("check site", "link"),
        ("check .", "hadoctor.toml"),
        ("check . --baseline b.json", "b.json"),
        ("check site --write-baseline b.json", "b.json"),
        ("check facts", "facts/n2.json"),
        ("diagnose facts", "facts/n2.json"),
        ("diagnose sos.tar.xz", "sos.tar.xz"),
    ],
)
def test_inputs_are_kept(cli, command, file):
    before = Path(file).read_bytes()
    done = cli(f"{command} --output json={file}")
    assert (done.code, Path(file).read_bytes()) == (2, before)
    assert "--output would overwrite the input" in done.err


def test_a_new_baseline_is_kept(cli):
    put("corosync.conf", CONF)
    assert cli("check . --write-baseline b.json --output json=./b.json").code == 2


@pytest.mark.parametrize("suffix", [".txt", ".json", ".xml", ""])
def test_the_last_report_in_the_folder_is_replaced(cli, suffix):
    put("corosync.conf", CONF.replace("nodeid", "nodid"))
    outputs = " ".join(f"--output {name}={name}{suffix}" for name in FORMATS)
    assert [cli(f"check . {outputs}").code for _ in range(2)] == [1, 1]


def test_the_last_report_next_to_saved_facts_is_replaced(cli):
    shutil.copy(BUNDLES / "fenced-live2.json", "n2.json")
    assert [cli("diagnose . --output json=report.json").code for _ in range(2)] == [1, 1]
