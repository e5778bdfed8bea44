"""A fix in pcs commands gives commands that pcs accepts, or is only advice."""

from textwrap import indent

import pytest

import hadoctor
from hadoctor.edit import apply

from .test_parity import clusters

WRAPPED = {
    "a.pcs": lambda text: text,
    "a.sh": lambda text: "#!/bin/sh\nset -e\n" + indent(text, "sudo "),
    "a.md": lambda text: f"# Guide\n\n```console\n{indent(text, '$ ')}```\n",
    "a.yml": lambda text: "- name: Set up\n  shell: |\n" + indent(text, "    "),
}
DUMMY = "resource create a ocf:pacemaker:Dummy"
STATEFUL = "resource create a ocf:pacemaker:Stateful"
WEB = "resource create web ocf:heartbeat:apache --no-default-ops"
SAP = (
    "resource create ascs ocf:heartbeat:SAPInstance InstanceName=EN2_ASCS00_a --no-default-ops;"
    "resource create ers ocf:heartbeat:SAPInstance InstanceName=EN2_ERS10_e --no-default-ops;"
    "constraint order"
)
CASES = [
    ("PCM002", "property set '[no-quorom-policy|no-quorum-policy]=freeze'"),
    ("PCM003", 'property set "stonith-action=[of|off]"'),
    ("RES012", f"{DUMMY} [|meta ]resource-stickiness=1 migration-threshold=3"),
    ("RES012", f"{DUMMY} resource-stickiness=1;resource update a is-managed=true"),
    ("RES019", f"{STATEFUL};resource master m a"),
    ("RES019", f"{STATEFUL} --master"),
    ("RES019", f"{STATEFUL} promotable [master-max|promoted-max]=1"),
    ("OPS002", f"{WEB} op stop timeout='[5s|60s]' --group g"),
    ("OPS002", f"{WEB} op monitor interval=9[| op stop interval=0 timeout=60s] meta priority=1"),
    ("OPS002", f"{WEB};resource op add web status timeout=30"),
    ("OPS002", f"{WEB} meta priority=1;resource op remove web monitor"),
    ("SAP005", f"{SAP} ascs then stop ers kind=Optional symmetrical"),
    ("SAP005", f"{SAP} ascs then stop ers kind=Optional[| symmetrical=false]"),
    ("SAP005", f"{SAP} set ascs action=start set ers action=stop[| setoptions symmetrical=false]"),
    ("CON009", f"{SAP} ascs then ers [score=100|kind=Mandatory]"),
]
"""`[old|new]` is the change; without one, the fix is advice."""


def versions(case):
    text = "".join(f"pcs {one}\n" for one in case.split(";"))
    head, _, rest = text.partition("[")
    change, _, tail = rest.partition("]")
    old, _, new = change.partition("|")
    return head + old + tail, head + new + tail


def fixed(text, name, code):
    """The text after each fix of a rule on its own."""
    found = [
        one.finding for one in hadoctor.check(text=text, name=name).findings if one.code == code
    ]
    return [apply(text.encode(), list(one.fix.edits if one.fix else ())).decode() for one in found]


@pytest.mark.parametrize(("code", "case"), CASES)
def test_the_same_fix_in_every_kind_of_file(code, case):
    before, after = versions(case)
    for name, wrap in WRAPPED.items():
        assert fixed(wrap(before), name, code) == [wrap(after)]


@pytest.mark.real
@pytest.mark.parametrize(("code", "case"), [one for one in CASES if "[" in one[1]])
def test_the_real_pcs_takes_the_result(host_pcs, code, case):
    ran = host_pcs.run(versions(case)[1].splitlines())
    assert ran.accepted, ran.errors
    report = hadoctor.check(text=ran.cib, name="cib.xml")
    assert code not in [one.code for one in report.findings]


@pytest.mark.slow
def test_each_fix_of_an_example_removes_its_finding_and_breaks_no_command():
    tried = set()
    for title, (texts, _) in clusters().items():
        code, text = title[:6], texts["pcs"]
        if " Bad " not in title:
            continue
        for after in set(fixed(text, "a.pcs", code)) - {text}:
            tried.add(code)
            before, report = (hadoctor.check(text=one, name="a.pcs") for one in (text, after))
            old, new = ([one.code for one in each.findings] for each in (before, report))
            assert new.count(code) < old.count(code), after
            assert not {"PCM022", "PCM270", "PCM271"} & {*new} - {*old}, after
            assert len(report.skipped) <= len(before.skipped), after
    assert len(tried) > 25


LOOP = """\
#!/bin/sh
for r in apache pgsql; do
    pcs resource create $r ocf:heartbeat:$r op stop timeout=10 meta migration_threshold=2
done
"""


def test_a_word_in_a_loop_changes_once_and_only_if_that_suits_every_pass():
    assert fixed(LOOP, "a.sh", "RES004") == [LOOP.replace("n_t", "n-t")]
    assert fixed(LOOP, "a.sh", "OPS002") == [LOOP, LOOP]
