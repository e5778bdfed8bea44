"""Bundles with long logs, and machines with little memory."""

import subprocess
import sys

import pytest

from hadoctor.collect.bundle.supportconfig import condense_topic_file
from hadoctor.diagnosis.bundles import read_bundle
from hadoctor.facts.node.log import Log
from tests.collect.bundle.test_diagnose import bundle, unpacked


@pytest.mark.real
def test_a_long_log_in_a_topic_of_supportconfig(tmp_path):
    topic = unpacked("fenced-supportconfig2", tmp_path) / "ha.txt"
    title = b"# /var/log/pacemaker/pacemaker.log - Last 500 Lines\n"
    before, after = topic.read_bytes().split(title)
    line = b"Dec 18 17:00:00.606 node2 pacemaker-based [100] (cib_perform_op) info: Diff: 0.18.3\n"
    topic.write_bytes(before + title + line * (70_000_000 // len(line)) + after)
    (long,), (short,) = (
        read_bundle(str(tmp_path)),
        read_bundle(str(bundle("fenced-supportconfig2"))),
    )
    assert long.node.texts == short.node.texts
    assert {**long.node.facts, Log: None} == {**short.node.facts, Log: None}


def test_sections_do_not_depend_on_how_the_file_is_read():
    text = b"\n#==[ Command ]=#\n# a\nb\n\n#==[ Log File ]=#\n# /log\nc\n#==[ Log File ]=#\n# cut"
    for size in range(1, len(text)):
        chunks = (text[at : at + size] for at in range(0, len(text), size))
        assert b"".join(condense_topic_file(chunks, set())) == text


@pytest.mark.real
@pytest.mark.parametrize("mib", [27, 36, 60, 400])
def test_little_memory(mib):
    command = [sys.executable, "-m", "hadoctor", "diagnose", bundle("fenced-sos2")]
    limited = ["sh", "-c", f'ulimit -v {mib * 1024}; exec "$@"', "sh", *command]
    done = subprocess.run(limited, capture_output=True, text=True, timeout=60)
    if mib == 400 or done.stdout:
        assert (done.returncode, done.stderr, "FW001" in done.stdout) == (1, "", True)
    else:
        assert (done.returncode, "memory" in done.stderr) == (3, True), done.stderr
