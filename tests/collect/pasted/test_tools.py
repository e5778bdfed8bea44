"""The readers of the tools beside Pacemaker's: with and without the command, and without indentation."""

import json
import re
from pathlib import Path

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options
from hadoctor.collect.pasted.part import PastedPart
from hadoctor.collect.pasted.readers import (
    corosync_cmap,
    corosync_links,
    corosync_qdevice,
    corosync_quorum,
)
from hadoctor.collect.probe import corosync
from hadoctor.facts.node.links import RingAddresses
from hadoctor.facts.node.votequorum import QdeviceState, QuorumState

FIXTURES = Path(__file__).parents[3] / "fixtures"
_, *PIECES = re.split(r"(?m)^=== (.*)\n", (FIXTURES / "pasted/tools.txt").read_text())
CASES = dict(zip(PIECES[::2], PIECES[1::2], strict=True))
FORMS = {
    "typed": lambda text: text,
    "bare": lambda text: re.sub(r"(?m)^root@.*\n", "", text),
    "flat": lambda text: "\n".join(" ".join(line.split()) for line in text.splitlines()),
}


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("title", CASES)
def test_output_gives_its_findings(title, form, tmp_path):
    _, codes, phrase = (one.strip() for one in title.split("|"))
    (tmp_path / "paste.txt").write_text(FORMS[form](CASES[title]))
    options = Options(paths=(), no_config=True, output=(f"json={tmp_path}/report.json",))
    with pytest.raises(SystemExit) as ended:
        run_diagnose(options, None, [f"{tmp_path}/paste.txt"])
    assert ended.value.code in (0, 1)
    findings = json.loads((tmp_path / "report.json").read_text())["findings"]
    problems = [one for one in findings if one["severity"] != "info"]
    messages = "\n".join(one["message"] for one in problems)
    assert {one["code"] for one in problems} == set(codes.split()), messages
    assert phrase in messages


def test_real_output_gives_the_facts_of_the_probes():
    compared = set()
    for path in sorted(FIXTURES.glob("nodes/cluster-*.json")):
        ran = json.loads(path.read_text())["run"]
        for command, reader, kind, parser in (
            (
                "corosync-quorumtool -s -i",
                corosync_quorum.QUORUM_READERS[0],
                QuorumState,
                corosync.read_quorum,
            ),
            (
                "corosync-qdevice-tool -s",
                corosync_qdevice.QDEVICE_READERS[0],
                QdeviceState,
                corosync.read_qdevice,
            ),
            (
                "corosync-cfgtool -s",
                corosync_links.LINK_READERS[0],
                RingAddresses,
                corosync.read_addresses,
            ),
            ("corosync-cmapctl", corosync_cmap.CMAP_READERS[0], None, corosync.read_map),
        ):
            answer = ran.get(command.replace(" ", "\0"))
            if isinstance(answer, list) and answer[1].count("\n") > 1:
                first = next(iter(reader.read(PastedPart(answer[1]))))
                found = first.facts[kind] if kind else parser(first.outputs[command])
                # Corosync ends the addresses of a member with a blank.
                assert found == parser(answer[1].replace(" \n", "\n")), (path.name, command)
                compared.add(command)
    assert len(compared) == 4
