"""A file that only mentions a cluster's commands or settings is neither checked nor listed."""

import pytest

from tests.cli.test_counting import GOOD

COMMENT = "# The next file runs pcs resource create for each guest.\n"


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("main.yml", '- name: "Set up {{ name }} (pcs cluster setup)"\n  import_tasks: a.yml\n'),
        ("main.yml", "- import_tasks: '{{ kind }}.yml'\n"),
        ("vars.yml.j2", "guests: {{ guests }}\n"),
        ("run.sh.j2", "#!/bin/sh\n./create {{ guest }}\n"),
    ],
)
def test_a_comment_puts_no_template_on_the_list(cli, write, name, text):
    write({name: text + COMMENT})
    done = cli(f"check --pre-commit {name}")
    assert done.code == 0
    assert name not in done.out


def test_a_template_with_a_command_that_is_not_followed_is_listed(cli, write):
    write({"vars.yml": f"{COMMENT}steps:\n  - run: pcs resource create {{{{ guest }}}} Dummy\n"})
    assert "not read: vars.yml" in cli("check --pre-commit vars.yml").out


@pytest.mark.parametrize("name", ["corosync.conf.5", "corosync.conf.5.in", "corosync.conf.man"])
@pytest.mark.parametrize("title", [".TH COROSYNC_CONF 5", ".Dd May 1, 2020"])
def test_a_manual_page_is_no_configuration(cli, write, name, title):
    write({name: f'.\\" A licence\n{title}\n.SH EXAMPLE\n.nf\n{GOOD}.fi\n'})
    done = cli(f"check --pre-commit {name}")
    assert done.code == 0
    assert name not in done.out
    assert "a manual page" in cli(f"check {name}").out


def test_the_file_of_the_fifth_node_is_read(cli, write):
    write({"corosync.conf.5": GOOD.replace("secauth", "secauht")})
    assert cli("check --pre-commit --count all corosync.conf.5").code == 1
