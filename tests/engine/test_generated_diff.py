"""The difference to a generated script shows what hadoctor would write, but not what somebody has added."""

from hadoctor.engine.diff import masked_diff

OLD = b"#!/bin/sh\nsystemctl disable nginx\nlogin admin s3cr3tword\n"
NEW = b"#!/bin/sh\nsystemctl disable apache2\n"


def test_generated_lines_are_shown_whole():
    for before in (b"", OLD):
        lines = masked_diff(before, NEW, "install.sh", "install.sh", is_generated=True)
        assert "+systemctl disable apache2" in lines
        assert "s3cr3tword" not in "".join(lines)


def test_other_scripts_keep_their_lines_to_themselves():
    assert "apache2" not in "".join(masked_diff(OLD, NEW, "install.sh", "install.sh"))
