"""The report says what is rejected, and why."""

from pathlib import Path


def test_the_headline_blames_no_program_in_a_file_with_both(cli):
    Path("a.sh").write_text("crm configure primitive a Dummy\npcs resource creat b Dummy fake=1\n")
    assert cli("check a.sh").out.startswith("a command is rejected in this file: line 2")


def test_two_commands_in_one_task(cli):
    Path("a.yml").write_text("- command: |\n    pcs property set a=1\n    pcs property set b=2\n")
    assert "the next command is joined to it" in " ".join(cli("check a.yml").out.split())


def test_a_file_without_a_nodelist_may_be_for_corosync_2(cli):
    Path("corosync.conf").write_text(
        "totem {\nversion: 2\ninterface {\nbindnetaddr: 10.0.0.0\n}\n}\n"
    )
    assert "corosync=2.4" in cli("diagnose corosync.conf").out
