"""What Pacemaker calls an error is not mere advice: crm_verify judges the bad examples of the rules."""

from __future__ import annotations

import subprocess

import pytest

from hadoctor.collect.inputs.files import read_for_conversion
from hadoctor.engine.registry import load, rule_files
from hadoctor.facts.subject import PACEMAKER
from hadoctor.finding import FindingKind
from hadoctor.generate.conversion.convert import configurations, convert
from tests.examples import check
from tests.required import require
from tests.rules.cases import examples
from tests.shell.oracle import program

pytestmark = pytest.mark.real

CIB = (
    '<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">{}<status/></cib>'
)


def errors_of_crm_verify(path, targets):
    """Leaves out the errors about a missing fence device, which a short example need not have."""
    source, kind, _ = read_for_conversion(str(path), "")
    cib = CIB.format(convert(list(configurations(source, kind, targets)), "cib").text)
    done = subprocess.run(
        [program("crm_verify"), "-V", "--xml-pipe"],
        input=cib,
        capture_output=True,
        text=True,
        timeout=60,
    )
    return [line for line in done.stderr.splitlines() if "error:" in line and "STONITH" not in line]


def test_crm_verify_has_no_error_for_advice(tmp_path):
    require(None if program("crm_verify") else "crm_verify is not installed")
    path, errors = tmp_path / "cluster.crm", {}
    for rule in (load(file) for file in rule_files() if file.scope == PACEMAKER):
        example = next(iter(examples(rule, "Bad")))
        if example.facts or example.files or not example.name.endswith(".crm"):
            continue
        report = check(example.text, name=example.name, targets=example.targets, rules=(rule,))
        if all(reported.kind is FindingKind.ADVICE for reported in report.findings):
            path.write_text(example.text)
            errors[rule.code] = errors_of_crm_verify(path, example.targets)
    assert {"FEN001", "OPS001"} <= errors.keys()
    assert {code: lines for code, lines in errors.items() if lines} == {}
