"""Ansible prints `{{ ansible_managed }}` without a `#`, unless its settings add one."""

import pytest

from tests.cli.test_counting import GOOD

NAME = "templates/corosync.conf.j2"


@pytest.mark.parametrize(
    "line", ["{{ ansible_managed }}", "{{ansible_managed}}", "  {{ ansible_managed }}\r"]
)
def test_the_bare_tag_is_advice(cli, write, line):
    write({NAME: f"{line}\n{GOOD}"})
    done = cli(f"check --pre-commit --full {NAME}")
    assert done.code == 0
    assert f"{NAME}:1:" in done.out
    assert "warning COR270" in done.out
    assert "{{ ansible_managed | comment }}" in done.out


@pytest.mark.parametrize(
    "line",
    [
        "# {{ ansible_managed }}",
        "{{ ansible_managed | comment }}",
        "{{ header }}",
        "{#\n{{ ansible_managed }}\n#}",
    ],
)
def test_a_comment_or_another_tag_is_no_finding(cli, write, line):
    write({NAME: f"{line}\n{GOOD}"})
    assert "COR270" not in cli(f"check --pre-commit {NAME}").out
