"""The summary never says "no problems found" below a problem that the report has shown."""

import pytest

SOUND = "#!/bin/sh\ncrm configure property maintenance-mode=false\n"
MISSPELT = "pcs property set stonith-enable=true\n"
FILES = {
    "another file": {"guide.md": f"```sh\n{MISSPELT}```\n"},
    "a script": {"ports.sh": "#!/bin/sh\nufw allow 5405/tcp\n"},
    "the same file": {"setup.sh": f"{SOUND}ufw allow 5405/tcp\n"},
    "an unused suppression": {"setup.sh": f"{SOUND}# hadoctor: ignore[RES003]\n{SOUND[10:]}"},
    "a file that cannot be checked": {"cib.xml": "<html/>"},
}


@pytest.mark.parametrize("options", ["", "--fail-on error", "--count playbooks", "--pre-commit"])
@pytest.mark.parametrize("case", FILES)
def test_a_shown_problem_is_not_denied(cli, write, case, options):
    files = {"setup.sh": SOUND, **FILES[case]}
    write(files)
    paths = " ".join(files) if options == "--pre-commit" else "."
    assert "problems found" not in cli(f"check --select FW,PCM002,RES003 {options} {paths}").out


def test_without_a_problem_it_says_so(cli, write):
    write({"setup.sh": SOUND})
    assert "no problems found" in cli("check --select FW,PCM002,RES003 .").out


def test_a_file_with_advice_is_not_called_the_other_file(cli, write):
    write(FILES["the same file"])
    done = cli("check --select FW,PCM002 --pre-commit setup.sh")
    assert ("1 piece of advice in 1 file" in done.out, "other file" in done.out) == (True, False)
