"""No output has the other words of a line with a finding."""

import pytest

from tests.distributions import FIXTURES


@pytest.mark.parametrize(
    "options", ["--full", "--diff --unsafe-fixes", "--format html", "--format json"]
)
@pytest.mark.parametrize(("name", "code"), [("prepare.sh", "FW003"), ("prepare.yml", "PCM002")])
def test_no_output_has_a_password_beside_a_step(cli, name, code, options):
    ran = cli(f"check --no-config {options} {FIXTURES}/secrets/beside-a-step/{name}")
    printed = ran.out + ran.err
    assert code in printed
    assert "SEC003" in printed
    assert "MadeUp" not in printed
