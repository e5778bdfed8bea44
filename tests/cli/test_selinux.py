"""A denial of SELinux is the cause of the action that it hit, in every source and format, and of no other."""

import json
import re
import tarfile
import time
from pathlib import Path

import pytest

from hadoctor.collect.probe.log.daemon_events import read_log
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks import action_logs, recent_logs
from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts.logs.denial_advice import advice_for_denial
from hadoctor.facts.logs.denials import AUDIT_LOG, parse_denial
from hadoctor.facts.logs.failed_actions import FailedAction
from tests.cli.test_secrets import STATUS
from tests.collect.probe.worlds import world
from tests.rules.test_runtime import codes

BUNDLES = Path(__file__).parents[2] / "fixtures/bundles"
STARTED = 1717503563
"""2024-06-04 12:19:23 UTC"""
LOG = """\
Jun 04 12:19:23 n1 pacemaker-controld[9]:  notice: Requesting local execution of start operation for lb on n1
Jun 04 12:19:23 n1 systemd[1]: Starting Cluster Controlled haproxy...
Jun 04 12:19:23 n1 haproxy[66]: [ALERT] (66) : frontend web: cannot bind socket (Permission denied)
Jun 04 12:19:23 n1 systemd[1]: haproxy.service: Failed with result 'exit-code'.
Jun 04 12:19:25 n1 pacemaker-controld[9]:  notice: Result of start operation for lb on n1: error (failed)
"""
ADVICE = "semanage port -m -t http_port_t -p tcp 8081"


def avc(program="haproxy", permissive=0):
    return (
        f'avc:  denied  {{ name_bind }} for  pid=66 comm="{program}" src=8081'
        f" scontext=system_u:system_r:{program}_t:s0 tcontext=system_u:object_r:transproxy_port_t:s0"
        f" tclass=tcp_socket permissive={permissive}"
    )


def record(when=STARTED, **details):
    return (
        f"type=AVC msg=audit({when}.844:821): {avc(**details)}\n"
        f"type=SYSCALL msg=audit({when}.844:821): arch=c000003e syscall=49 success=no exit=-13\n"
    )


FORMS = {
    "audit.log": record(),
    "another zone": record(STARTED - 7200),
    "wrapped": record().replace(" scontext", "\nscontext"),
    "ausearch": f"# ausearch -m avc\n----\ntime->Tue Jun  4 12:19:23 2024\n{record()}",
    "ausearch -i": "----\ntype=AVC msg=audit(06/04/2024 12:19:23.844:821) : "
    + avc().replace('"', "")
    + "\n",
    "tail": f"# tail /var/log/audit/audit.log\n{record()}",
    "kernel": f"Jun 04 12:19:23 n1 kernel: audit: type=1400 audit({STARTED}.844:4): {avc()}\n",
    "dmesg": f"[  512.123456] audit: type=1400 audit({STARTED}.844:4): {avc()}\n",
    "journal": f"Jun 04 12:19:23 n1 audit[66]: AVC {avc()}\n",
    "setroubleshoot": "Jun 04 12:19:29 n1 setroubleshoot[70]: SELinux is preventing /usr/sbin/haproxy from"
    " name_bind access on the tcp_socket port 8081. For complete SELinux messages run: sealert -l cb01\n",
}
NO_CAUSES = {
    "permissive": record(permissive=1),
    "old": record(STARTED - 86400),
    "minutes before": record(STARTED - 200),
    "unrelated": record(program="zabbix"),
    "permissive, and repeated": record(permissive=1) + FORMS["setroubleshoot"],
}


def words(done):
    return " ".join(done.out.split())


def first_cause(cli, name):
    return json.loads(cli(f"diagnose --no-config --format json {name}").out)["findings"][0][
        "message"
    ]


@pytest.mark.parametrize("form", FORMS)
def test_a_pasted_denial_is_the_cause(cli, form):
    Path("paste").write_text(LOG + FORMS[form])
    cause = first_cause(cli, "paste")
    assert "SELinux did not let haproxy listen on port 8081" in cause
    assert "-t http_port_t -p tcp 8081" in words(cli("diagnose --no-config paste"))


@pytest.mark.parametrize("form", FORMS)
def test_a_pasted_denial_alone(cli, form):
    Path("paste").write_text(FORMS[form])
    output = words(cli("diagnose --no-config paste"))
    assert "SELinux did not let haproxy listen on port 8081" in output
    assert "-t http_port_t -p tcp 8081" in output


@pytest.mark.parametrize("form", NO_CAUSES)
def test_another_denial_is_not_the_cause(cli, form):
    Path("paste").write_text(LOG + NO_CAUSES[form])
    cause = first_cause(cli, "paste")
    assert ("cannot bind socket" in cause, "SELinux" in cause) == (True, False)


@pytest.mark.parametrize(("age", "is_cause"), [(0, True), (3600, True), (86400, False)])
def test_beside_a_status_in_any_zone(cli, age, is_cause):
    status = STATUS.format("").replace("ocf:pacemaker:Dummy", "systemd:haproxy")
    status = status.replace("Fri Dec 25 22:10:16 2026", "Tue Jun  4 12:19:23 2024")
    Path("paste").write_text(f"{status}\n{record(STARTED - age)}")
    assert ("SELinux did not let" in first_cause(cli, "paste")) is is_cause


def test_a_permissive_denial_alone_is_a_warning_for_later(cli):
    Path("paste").write_text(record(permissive=1))
    output = words(cli("diagnose --no-config paste"))
    assert "will not let haproxy listen on port 8081, once it enforces its policy" in output
    assert ADVICE in output
    assert "looks normal" not in output


@pytest.mark.parametrize(("audit", "is_cause"), [(record(), True), (NO_CAUSES["old"], False)])
def test_history(cli, audit, is_cause):
    Path("messages").write_text(LOG)
    Path("audit.log").write_text(audit)
    assert (ADVICE in words(cli("history messages audit.log"))) is is_cause
    assert "hadoctor diagnose" in "".join(cli("history audit.log")[1:])


@pytest.mark.parametrize(
    ("age", "details", "is_cause"),
    [
        (0, {}, True),
        (3600, {}, False),
        (0, {"permissive": 1}, False),
        (0, {"program": "named"}, False),
    ],
)
def test_on_a_node(tmp_path, monkeypatch, age, details, is_cause):
    now = int(time.time())
    stamp = time.strftime("%Y-%m-%d %H:%M:%S ", time.localtime(now))
    result = "n1 pacemaker-controld [7] notice: Result of start operation for lb on n1: error\n"
    (tmp_path / "pacemaker").write_text(stamp + result)
    (tmp_path / "audit").write_text(record(now - age, **details))
    monkeypatch.setattr(action_logs, "PACEMAKER_LOG", str(tmp_path / "pacemaker"))
    monkeypatch.setattr(recent_logs, "AUDIT_LOG", str(tmp_path / "audit"))
    request = FailedAction("lb", "start", agent="ocf:heartbeat:haproxy")._asdict(), stamp, {}
    (log,) = action_logs.read_failed_actions(System(), [request])
    assert [line.text.split()[0] for line in log.lines] == (["avc:"] if is_cause else [])


@pytest.mark.parametrize("origin", [AUDIT_LOG, "journalctl"])
@pytest.mark.parametrize(
    ("age", "details", "is_reported"),
    [
        (60, {"program": "sbd"}, True),
        (7200, {"program": "sbd"}, False),
        (60, {"program": "sbd", "permissive": 1}, False),
        (60, {"program": "zabbix"}, False),
    ],
)
def test_a_node_reports_recent_denials_of_the_cluster(origin, age, details, is_reported):
    files = {"/run/systemd/system": ""}
    if origin == AUDIT_LOG:
        files[AUDIT_LOG] = record(**details)
    entry = {"__REALTIME_TIMESTAMP": STARTED * 10**6, "MESSAGE": f"AVC {avc(**details)}"}

    def journalctl(*command, limit):
        has_entry = origin == "journalctl" and "_TRANSPORT=audit" in command
        return CommandResult(0, json.dumps(entry) if has_entry else "", "")

    node = world(files, now=float(STARTED + age))
    node.run = journalctl
    assert ("RUN041" in codes(read_log(node))) is is_reported


def unpacked(bundle):
    """Copies the files of a bundle to the folder `report`, and returns when the last one was written."""
    with tarfile.open(BUNDLES / f"{bundle}.tar.xz") as archive:
        members = [member for member in archive if member.isfile()]
        for member in members:
            copy = Path("report", member.name)
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(archive.extractfile(member).read())
    return int(max(member.mtime for member in members))


@pytest.mark.real
@pytest.mark.parametrize(("age", "is_cause"), [(0, True), (3600, False)])
def test_a_failed_start_in_a_bundle(cli, age, is_cause):
    now = unpacked("healthy-sos")
    (cib,) = Path("report").rglob("cib.xml.live")
    probe = re.search(
        r'<lrm_rsc_op id="WebSite_last_0"[^>]*on_node="node2"[^>]*>', cib.read_text()
    )[0]
    failure = (
        '<lrm_rsc_op id="WebSite_last_failure_0" operation_key="WebSite_start_0" operation="start"'
        f' on_node="node2" call-id="99" rc-code="1" op-status="0" interval="0" last-rc-change="{now}"'
        ' transition-key="1:9:0:8e43d0fd-f2a2-47e6-b936-58d213e36254"/>'
    )
    cib.write_text(cib.read_text().replace(probe, failure))
    audit = next(Path("report").iterdir()) / "var/log/audit/audit.log"
    audit.parent.mkdir()
    audit.write_text(record(now - age, program="cluster"))
    findings = json.loads(cli("diagnose --no-config --format json report").out)["findings"]
    messages = " ".join(item["message"] for item in findings if "'WebSite'" in item["message"])
    assert ("start failed" in messages, "SELinux did not let" in messages) == (True, is_cause)


@pytest.mark.real
@pytest.mark.parametrize(
    ("bundle", "marker", "path", "heading"),
    [
        ("healthy-sos", "version.txt", "var/log/audit/audit.log", ""),
        ("healthy-sos", "version.txt", "sos_commands/auditd/ausearch_-m_avc_-ts_today", ""),
        ("healthy-crmsh4", "sysstats.txt", "audit.log", ""),
        (
            "fenced-supportconfig1",
            "basic-environment.txt",
            "security-audit.txt",
            "#==[ Log File ]===#\n# /var/log/audit/audit.log - Last 500 Lines\n",
        ),
    ],
)
def test_in_a_bundle(cli, bundle, marker, path, heading):
    now = unpacked(bundle)
    audit = min(Path("report").rglob(marker), key=lambda file: len(file.parts)).parent / path
    audit.parent.mkdir(parents=True, exist_ok=True)
    audit.write_text(heading + record(now, program="fenced") + record(now, program="zabbix"))
    output = cli("diagnose --no-config --format json report").out
    assert set(re.findall(r"did not let (\w+)", output)) == {"fenced"}


@pytest.mark.parametrize(
    ("access", "fields", "domain", "label", "object_class", "advice"),
    [
        ("name_bind", "src=3307", "mysqld", "unreserved_port", "tcp_socket", "-a -t mysqld_port_t"),
        ("name_bind", "src=99", "other", "port", "udp_socket", "semanage port -l"),
        ("name_connect", "dest=80", "haproxy", "port", "tcp_socket", "-P haproxy_connect_any on"),
        ("name_connect", "dest=22", "fenced", "ssh_port", "tcp_socket", "-P fenced_can_ssh on"),
        ("write", 'name="mysql"', "mysqld", "unlabeled", "dir", "fcontext -a -t mysqld_db_t"),
        ("write", 'name="a"', "httpd", "default", "dir", "-t httpd_sys_rw_content_t"),
        ("read", 'name="a"', "httpd", "nfs", "file", "-P httpd_use_nfs on"),
        ("read", "path=2F6120622F63", "httpd", "admin_home", "file", "restorecon -Rv '/a b/c'"),
        ("write", 'name="a"', "mysqld", "cluster_var_run", "dir", "daemons_enable_cluster_mode"),
        ("read", 'name="a"', "drbd", "sysfs", "file", "audit2why"),
        ("send_msg", "dest=:1.20", "systemd_logind", "cluster", "dbus", "audit2why"),
        ("sys_ptrace", "capability=19", "sbd", "sbd", "cap_userns", "audit2why"),
    ],
)  # fmt: skip
def test_the_advice_follows_the_denial(access, fields, domain, label, object_class, advice):
    line = (
        f'avc:  denied  {{ {access} }} for  pid=1 comm="a" {fields} scontext=u:r:{domain}_t:s0'
        f" tcontext=u:r:{label}_t:s0 tclass={object_class}"
    )
    assert advice in advice_for_denial(parse_denial(line))
