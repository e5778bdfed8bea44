"""`pcs host auth` changes no configuration, but pcs rejects it with the option of another command."""

import pytest

from tests.cli.test_misspelt_commands import as_script, as_task
from tests.pcs.fixtures import host_pcs

__all__ = ["host_pcs"]

LOGIN = "pcs host auth $A n2 -u hacluster -p Hn52qMadeUp"
FOREIGN = ("--group web", "--force", "--password x")


@pytest.mark.parametrize("form", [as_script, as_task])
@pytest.mark.parametrize("options", FOREIGN)
def test_a_foreign_option_stops_the_commit(cli, write, form, options):
    name, text = form(f"{LOGIN} {options}")
    write({name: text})
    done = cli(f"check --pre-commit {name}")
    assert done.code == 1
    assert f"option {options.split()[0]}" in done.out
    assert "Hn52qMadeUp" not in done.out


@pytest.mark.parametrize(
    "options", ["", "--debug", "--request-timeout=9", "--token t", "--req 9", "-p --Zq81", "--help"]
)
def test_its_own_options_pass(cli, write, options):
    write(dict([as_script(f"{LOGIN} {options}\npcs cluster setup shop n1 n2")]))
    assert cli("check --pre-commit setup.sh").code == 0


@pytest.mark.real
@pytest.mark.parametrize("options", FOREIGN)
def test_pcs_rejects_it(host_pcs, options):
    # Without a host, pcs connects to nothing, whatever it says about the option.
    (result,) = host_pcs.run([f"host auth {options}"]).results
    assert result.code
    assert options.split()[0] in result.stderr or options.startswith("--password")
