"""Every failure in a pasted status is a warning or an error. The XML of crm_mon says what has failed."""

import random
import re
import textwrap
from pathlib import Path
from xml.etree import ElementTree

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options
from tests.generated import rounds
from tests.required import require
from tests.stacks.stack import HOST

FIXTURES = Path(__file__).parents[3] / "fixtures"
CIBS = [
    *sorted(FIXTURES.glob("nodes/cib-with-*.xml")),
    *sorted(FIXTURES.glob("why/*.xml")),
]
NODES = ("ash", "elm", "oak")
ACTIONS = ("start_0", "stop_0", "monitor_0", "monitor_10000")
HEALTHY = """\
Current DC: elm (version 2.1.5) - partition with quorum
Online: [ elm oak ]
 web\t(ocf::heartbeat:apache):\tStarted elm

"""


@pytest.fixture
def diagnose(tmp_path, capsys):
    """Returns a function that gives the exit code for a text, and the report with one finding per line."""

    def run(text, *, verbose=False):
        (tmp_path / "paste.txt").write_text(text)
        with pytest.raises(SystemExit) as ended:
            run_diagnose(
                Options(paths=(), no_config=True, verbose=verbose), None, [f"{tmp_path}/paste.txt"]
            )
        report = " ".join(capsys.readouterr().out.split())
        return ended.value.code, re.sub(r" (?=(?:error|warning|info) [A-Z]+\d{3} )", "\n", report)

    return run


def pacemaker(*command):
    require(HOST.why_not())
    ran = HOST.run(*command)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout


def generated_cib(seed, path):
    """Writes the CIB of a cluster that has started, has had faults, and may have recovered."""
    chance = random.Random(seed)

    def primitive(name, agent='class="ocf" provider="pacemaker" type="Dummy"'):
        on_fail = chance.choice(["restart"] * 3 + ["ignore", "block", "stop", "standby", "fence"])
        meta = chance.choice([("a", "b")] * 6 + [("target-role", "Stopped"), ("is-managed", "0")])
        return (
            f'<primitive id="{name}" {agent}><meta_attributes id="{name}-m">'
            f'<nvpair id="{name}-n" name="{meta[0]}" value="{meta[1]}"/></meta_attributes><operations>'
            f'<op id="{name}-o" name="monitor" interval="10s" on-fail="{on_fail}"/></operations></primitive>'
        )

    device = f'class="stonith" type="{chance.choice(["fence_ipmilan", "fence_scsi"])}"'
    option = chance.choice([("a", "b")] * 3 + [("no-quorum-policy", "ignore")])
    path.write_text(
        '<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"'
        ' dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">'
        f'<nvpair id="o1" name="{option[0]}" value="{option[1]}"/></cluster_property_set></crm_config><nodes>'
        + "".join(f'<node id="{n}" uname="{name}"/>' for n, name in enumerate(NODES, 1))
        + f"</nodes><resources>{primitive('power', device)}{primitive('mail')}"
        f'<group id="shop">{primitive("volume")}{primitive("httpd")}</group>'
        f'<clone id="pings">{primitive("pinger")}</clone></resources><constraints/></configuration>'
        "<status/></cib>"
    )

    def simulate(*options):
        pacemaker("crm_simulate", "--quiet", "-x", path, "--save-output", path, *options)

    simulate("--simulate", *(f"--node-up={name}" for name in NODES))
    names = chance.choices(("power", "mail", "volume", "httpd", "pinger"), k=chance.randint(1, 4))
    faults = [
        f"--op-inject={name}_{chance.choice(ACTIONS)}@{chance.choice(NODES)}={chance.choice('12567')}"
        for name in names
    ]
    faults += chance.choice([[], [], ["--node-fail=oak"], ["--node-fail=oak", "--quorum=false"]])
    simulate(*faults, *chance.choice([[], ["--simulate"]]))
    return path


def failures_in(xml):
    """Yields, for each failure, the patterns that one finding must match."""
    root = ElementTree.fromstring(xml)
    for failure in root.iter("failure"):
        task = failure.get("task")
        name = failure.get("op_key").rpartition(f"_{task}_")[0].partition(":")[0]
        yield rf"'{name}'", rf"{task}(?: [a-z]+){{0,4}} on [\w, ]*\b{failure.get('node')}\b"
    for node in root.iterfind("nodes/node[@unclean='true']"):
        yield (rf"'{node.get('name')}' is unclean",)
    running = {entry.get("id") for entry in root.iterfind(".//resource[@active='true']")}
    for resource in root.iter("resource"):
        is_device = resource.get("resource_agent").startswith("stonith:")
        if resource.get("failed") == "true" or (is_device and resource.get("id") not in running):
            yield (rf"'{resource.get('id').partition(':')[0]}'",)


def assert_reconciled(cib, diagnose):
    def status(*options):
        return pacemaker("env", f"CIB_file={cib}", "crm_mon", "-1", "-r", *options)

    xml = status("--output-as=xml")
    expected = list(failures_in(xml))
    for text in (status(), status("--show-detail"), xml):
        # Without -v, the findings that do not fit on the screen are only counted.
        code, report = diagnose(text, verbose=True)
        missing = [
            patterns
            for patterns in expected
            if not any(
                all(re.search(pattern, finding) for pattern in patterns)
                for finding in report.splitlines()
                if finding.startswith(("error ", "warning "))
            )
        ]
        assert not missing, text + report
        assert not expected or (code == 1 and "looks normal" not in report), text + report


@pytest.mark.real
@pytest.mark.parametrize("seed", range(rounds(16)))
def test_injected_faults_are_reported(seed, tmp_path, diagnose):
    assert_reconciled(generated_cib(seed, tmp_path / "cib.xml"), diagnose)


@pytest.mark.real
@pytest.mark.parametrize("cib", CIBS, ids=lambda path: path.stem)
def test_faults_in_saved_cibs_are_reported(cib, diagnose):
    assert_reconciled(cib, diagnose)


@pytest.mark.parametrize(
    ("lines", "phrase"),
    [
        ("Failed Resource Actions:", "Failed Resource Actions"),
        ("Failed Actions:\n* web_fly_0 on oak 'odd' (1): call=3", "web_fly_0"),
        ("Failed Actions: * web_start_0 on oak 'error' (1): call=3", "start on oak"),
        (
            "Failed Actions:\n* <app>_start_0 on <host> 'error' (1): call=3",
            "start failed on <host>",
        ),
        ("* web_start_0 on oak 'error' (1): call=3, exitraeson='no such disk'", "no such disk"),
        ("* web start on oak returned 'error' (no disk) at XXX after 1s", "error (no disk)"),
        ("* web start on oak returned 'error' owing to a bad disk", "owing to a bad disk"),
        (
            "Error: cluster is not currently running on this node\n"
            "* web_start_0 on oak 'error' (1): call=3",
            "start on oak",
        ),
        ("* app-0 (x.x.x.x)\t(ocf:heartbeat:apache):\t FAILED oak", "'app-0' has failed"),
        ("OFFLINE: [ <host> ]", "'<host>' is offline"),
        ("Node ***: UNCLEAN (online)", "'***' is unclean"),
        ("Daemon Status:\n  sbd: failed/enabled", "sbd: failed"),
        (
            "* reboot of oak last failed (a later attempt succeeded) at 2026-03-02 11:39:30Z",
            "reboot of oak",
        ),
        (
            "* reboot of oak successful: completed='2026-03-02 11:40:00Z'\n"
            "* reboot of oak failed: completed='2026-03-02 11:39:30Z'",
            "fencing of 'oak' failed earlier",
        ),
    ],
)
def test_a_failure_in_any_form_is_shown(lines, phrase, diagnose):
    assert diagnose(HEALTHY)[0] == 0
    code, report = diagnose(f"{HEALTHY}{lines}\n")
    assert (code, phrase in report) == (1, True), report
    assert "next, on <" not in report


@pytest.mark.parametrize(
    ("instances", "phrase"),
    [
        (("Unpromoted: [ elm oak ]",), "no instance of 'db' is promoted"),
        (("Promoted: [ elm ]", "Stopped: [ oak ]"), "stopped on every other node"),
        (("Masters: [ elm ]", "Stopped: [ oak ]"), "stopped on every other node"),
        (("Promoted: [ elm ]", "Unpromoted: [ oak ]", "Stopped: [ ash ]"), "looks normal"),
    ],
)
def test_a_promotable_clone_needs_a_primary_and_a_replica(instances, phrase, diagnose):
    clone = "\n    * ".join(("  * Clone Set: db-clone [db] (promotable):", *instances))
    assert phrase in diagnose(f"{HEALTHY.replace('[ elm', '[ ash elm').rstrip()}\n{clone}\n")[1]


def test_a_password_in_an_unreadable_entry_is_masked(diagnose):
    code, report = diagnose(f"{HEALTHY}* web_fly_0 on oak 'error' (1): password=Tr0mbone\n")
    assert (code, "web_fly_0" in report, "Tr0mbone" in report) == (1, True, False)


def test_a_log_line_after_a_status_is_not_part_of_it(diagnose):
    line = "Mar 11 01:12:40 elm crmd[9]: notice: Operation web_start_0: ok (node=elm, call=5, rc=0)"
    assert "log lines" in diagnose(f"{HEALTHY}{line}\n")[1]


DAMAGE = {
    "prompt": lambda text: f"[root@localhost ~]# crm_mon -1\n{text}\nWhat now?\n",
    "times": lambda text: re.sub(r"\d\d:\d\d:\d\d", "XX:XX:XX", text),
    "addresses": lambda text: re.sub(r"\b(elm|yew|oak)\d\b", "x.x.x.x", text),
    "wrapped": lambda text: "\n".join(
        textwrap.fill(line, 72, break_on_hyphens=False) for line in text.splitlines()
    ),
}


@pytest.mark.parametrize("damage", DAMAGE)
@pytest.mark.parametrize(
    "name",
    [
        "as-older-xml",
        "failed-probe",
        "storage-first",
        "agent-missing",
        "unclean-because-devices-fail",
    ],
)
def test_a_damaged_status_gives_the_same_first_finding(name, damage, diagnose):
    folder = FIXTURES / f"pasted/status-{name}"
    text = "".join(path.read_text() for path in sorted(folder.glob("*.txt")))
    code, report = diagnose(DAMAGE[damage](text))
    first = (folder / "expected").read_text().split()[0]
    assert (code, report.splitlines()[1].split()[1]) == (1, first), report
    assert "next, on x" not in report


@pytest.mark.parametrize(
    ("old", "new"), [("</failures>\n</crm_mon>", ""), ('name="elm2"', 'name="<host>"')]
)
def test_broken_xml_keeps_its_failures(old, new, diagnose):
    text = (FIXTURES / "pasted/status-as-older-xml/paste.txt").read_text()
    code, report = diagnose(text.replace(old, new))
    assert (code, "Failed to access httpd status page" in report) == (1, True), report
