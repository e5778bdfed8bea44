"""A file that only mentions a cluster's commands or settings is neither checked nor listed."""

import pytest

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
