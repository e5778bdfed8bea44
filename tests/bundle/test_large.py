"""Bundles with long logs, and machines with little memory."""

from hadoctor.bundle.layouts.supportconfig import shortened
from hadoctor.bundle.nodes import read
from hadoctor.facts.node.log import Log
from tests.bundle.test_diagnose import bundle, unpacked


def test_a_long_log_in_a_topic_of_supportconfig(tmp_path):
    topic = unpacked("fenced-supportconfig2", tmp_path) / "ha.txt"
    title = b"# /var/log/pacemaker/pacemaker.log - Last 500 Lines\n"
    before, after = topic.read_bytes().split(title)
    line = b"Dec 18 17:00:00.606 node2 pacemaker-based [100] (cib_perform_op) info: Diff: 0.18.3\n"
    topic.write_bytes(before + title + line * (70_000_000 // len(line)) + after)
    (long,), (short,) = read(str(tmp_path)), read(str(bundle("fenced-supportconfig2")))
    assert long.node.texts == short.node.texts
    assert {**long.node.facts, Log: None} == {**short.node.facts, Log: None}


def test_sections_do_not_depend_on_how_the_file_is_read():
    text = b"\n#==[ Command ]=#\n# a\nb\n\n#==[ Log File ]=#\n# /log\nc\n#==[ Log File ]=#\n# cut"
    for size in range(1, len(text)):
        chunks = (text[at : at + size] for at in range(0, len(text), size))
        assert b"".join(shortened(chunks)) == text
