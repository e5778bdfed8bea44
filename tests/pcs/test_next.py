"""The forms that the main branch of pcs rejects. Each row was run with that branch, on a CIB file."""

import pytest

import hadoctor
from hadoctor.edit import apply
from hadoctor.target import DEFAULT_TARGETS

BEFORE = (
    "#!/bin/sh\n"
    "pcs resource create a ocf:pacemaker:Dummy\npcs resource create b ocf:pacemaker:Dummy\n"
    "pcs acl role create ro\npcs acl user create u\n"
)
CREATE = "resource create c ocf:pacemaker:Dummy"
SETUP = "cluster setup c n1 addr=127.0.0.1 transport"
FIXED = {
    f"{CREATE} --group g": f"{CREATE} group g",
    f"{CREATE} clone clone-max=2": f"{CREATE} clone meta clone-max=2",
    "resource clone a clone-max=2": "resource clone a meta clone-max=2",
    "constraint colocation add a with b INFINITY": "constraint colocation add a with b score=INFINITY",
    "constraint colocation add a with b -INFINITY": "constraint colocation add a with b score=-INFINITY",
    "constraint location add l a n1 100": "constraint location add l a n1 score=100",
}
REWRITTEN = {
    f"{CREATE} --group g meta priority=1": f"{CREATE} meta priority=1 group g",
    f"{CREATE} clone op monitor interval=5s": f"{CREATE} op monitor interval=5s clone",
    "constraint location a rule score=5 x eq 1": "constraint location a rule score=5 'x eq 1'",
    "constraint location delete l0": "constraint delete l0",
    "resource defaults set create meta a=b rule resource ::Dummy": (
        "resource defaults set create meta a=b rule 'resource ::Dummy'"
    ),
    "acl role assign ro to u": "acl role assign ro user u",
    f"{SETUP} udpu": f"{SETUP} knet",
    f"{SETUP} knet crypto cipher=none": f"{SETUP} knet crypto model=nss",
    f"{SETUP} knet link transport=sctp": f"{SETUP} knet link transport=udp",
}


def findings(command, pcs="next"):
    report = hadoctor.check(text=f"{BEFORE}pcs {command}\n", name="setup.sh", pcs=pcs)
    assert not report.broken
    return report.findings


@pytest.mark.parametrize(("old", "new"), {**FIXED, **REWRITTEN}.items())
def test_only_the_main_branch_rejects_the_old_form(old, new):
    assert "PCM271" in {found.code for found in findings(old) if found.finding.blocks}
    assert "PCM271" not in {found.code for found in (*findings(old, "0.12"), *findings(old, ""))}
    assert not [found.code for found in findings(new) if found.finding.blocks]


@pytest.mark.parametrize("old", [*FIXED, *REWRITTEN])
def test_a_fix_gives_the_new_form_or_is_left_to_the_user(old):
    (fix,) = (found.finding.fix for found in findings(old) if found.code == "PCM271")
    fixed = apply(f"{BEFORE}pcs {old}\n".encode(), list(fix.edits if fix else ())).decode()
    assert fixed == f"{BEFORE}pcs {FIXED.get(old, old)}\n"


def test_the_main_branch_encrypts_even_if_only_the_model_is_given():
    command = f"{SETUP} knet crypto model=nss"
    assert "SEC001" not in {found.code for found in findings(command)}
    assert "SEC001" in {found.code for found in findings(command, "0.12")}


@pytest.mark.parametrize(
    ("version", "series"), [("0.12.4", "0.12"), ("1.0", "next"), ("1.0.2", "next")]
)
def test_pcs_1_is_treated_as_the_main_branch(version, series):
    assert DEFAULT_TARGETS.with_("pcs", version).pcs.name == series
