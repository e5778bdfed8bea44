"""No command shows a made-up password, in any of its forms and in any format."""

import bz2
import json
import shutil
import tarfile
from pathlib import Path

import pytest

from hadoctor.cli import main
from hadoctor.collect.logs.live import fetch_logs, join_live_logs
from hadoctor.collect.logs.period import ALL_TIME
from hadoctor.collect.probe.machine import Machine
from hadoctor.util.secrets import mask_named_secrets

FIXTURES = Path(__file__).parents[2] / "fixtures/secrets"
CIB = (FIXTURES / "known-password-in-exit-reason/cib.xml").read_text()
KNOWN = "SEK06made"
"""The password in `CIB`."""
FORMATS = {
    "check": ("human -v --full", "json", "sarif", "html", "github", "junit"),
    "diagnose": ("human -v", "json", "html"),
    "history": ("human -v", "json", "html"),
    "why": ("human", "json"),
    "plan": ("human", "json", "markdown"),
}
CLUSTER_COMMANDS = [
    "crm resource param vip set password SEK01made",
    "crm_resource -r vip -p password -v SEK01made",
    "crm_resource -r vip -ppassword -vSEK01made",
]
OTHER_COMMANDS = [
    "mysql -uroot -pSEK02made",
    "/opt/bin/vault-login admin SEK02made",
    "sudo -u postgres dbtool --login 'a SEK02made'",
    "ssh n1 'redis-cli -a SEK02made ping'",
]
MISTAKE = "pcs resource create v2 IPaddr2 ip=192.0.2.5 cidr_netmaks=24"
STATUS = """Cluster Summary:
  * Stack: corosync
  * Current DC: alpha (version 2.1.5) - partition with quorum

Node List:
  * Online: [ alpha beta ]

Full List of Resources:
  * web\t(ocf:pacemaker:Dummy):\t Stopped

Failed Resource Actions:
  * web_start_0 on alpha 'error' (1): call=9, status='complete', exitreason='{}', \
last-rc-change='Fri Dec 25 22:10:16 2026', queued=0ms, exec=9ms
"""


@pytest.fixture
def shown(cli):
    def run(line):
        """Returns the output in the first format, after checking that no format has a password."""
        outputs = [cli(f"{line} --format {name}") for name in FORMATS[line.split()[0]]]
        for done in outputs:
            # `plan` ends with 3 if a script has a command whose effect it cannot predict.
            assert done.out, done.err
            assert done.code in ((0, 1, 3) if line.startswith("plan") else (0, 1))
            assert [text for text in (done.out + done.err).splitlines() if "SEK0" in text] == []
        return " ".join(outputs[0].out.split())

    return run


def copy_logs(folder, old, new):
    """Copies the logs of a fixture with a text replaced, and returns their names."""
    logs = {path.name: path.read_text() for path in sorted((FIXTURES / folder).iterdir())}
    assert old in "".join(logs.values())
    for name, text in logs.items():
        Path(name).write_text(text.replace(old, new))
    return " ".join(logs)


@pytest.mark.parametrize("command", CLUSTER_COMMANDS)
def test_a_cluster_command_in_a_sudo_line(shown, command):
    logs = copy_logs("password-in-sudo-line", CLUSTER_COMMANDS[0], command)
    assert command.replace("SEK01made", "*" * 9) in shown(f"history {logs}")
    shown(f"diagnose {logs}")


@pytest.mark.sweep
@pytest.mark.parametrize(
    "message",
    [
        "Executing: /usr/bin/ipmitool -P SEK02made chassis power off",
        "login failed, password: SEK02made",
        *(f"command failed: {command}" for command in OTHER_COMMANDS),
    ],
)
def test_a_message_of_a_fence_agent(shown, message):
    original = "Executing: /usr/bin/ipmitool -I lanplus -H bmc -U ha -P SEK02made chassis power off"
    logs = copy_logs("password-in-agent-output", original, message)
    assert message[:14] in shown(f"history {logs}")
    shown(f"diagnose {logs}")


@pytest.mark.real
@pytest.mark.parametrize(
    "line",
    [
        *(f"{command}\n" for command in (*CLUSTER_COMMANDS, *OTHER_COMMANDS)),
        *(f"{command} && " for command in OTHER_COMMANDS),
        "sshpass \\\n  -p SEK05made ssh n1 ",
        "echo SEK05made | sudo -S ",
        "# mysql -pSEK05made\n",
        "if true; then id=$(lookup SEK05made); fi\n",
    ],
)
def test_a_command_in_a_script(cli, shown, line):
    script = f"#!/bin/bash\n{line}{MISTAKE}\n"
    Path("setup.sh").write_text(script)
    Path("cib.xml").write_text(CIB)
    assert MISTAKE[-15:] in shown("check --no-config setup.sh")
    shown("plan setup.sh --against cib.xml")
    diff = cli("check --no-config --diff --unsafe-fixes setup.sh").out
    assert "cidr_netmask=24" in diff
    assert "SEK0" not in diff
    cli("check --no-config --fix --unsafe-fixes setup.sh")
    assert Path("setup.sh").read_text() == script.replace("netmaks", "netmask")


@pytest.mark.parametrize("line_end", [b"\n", b"\r\n"])
def test_a_script_with_several_passwords(cli, shown, line_end):
    script = (FIXTURES / "passwords-in-script/setup.sh").read_bytes()
    Path("setup.sh").write_bytes(script.replace(b"\n", line_end))
    assert "… pcs resource create v2 IPaddr2" in shown("check --no-config setup.sh")
    diff = cli("check --no-config --diff --unsafe-fixes setup.sh").out
    assert "cidr_netmask=24" in diff
    assert "SEK0" not in diff


def test_a_command_in_a_playbook(shown):
    Path("a.yml").write_text(f"- shell: sshpass -p SEK05made ssh n1 {MISTAKE}\n")
    assert "cidr_netmaks" in shown("check --no-config a.yml")


@pytest.mark.real
@pytest.mark.parametrize("secret", [KNOWN, "password=SEK07made", "mysql -pSEK07made"])
def test_an_exit_reason_in_a_cib(shown, secret):
    Path("cib.xml").write_text(CIB.replace(f"with {KNOWN}", f"with {secret}"))
    assert "login failed with" in shown("diagnose --no-config cib.xml")
    shown("check --no-config cib.xml")
    if shutil.which("crm_simulate"):
        shown("why web cib.xml")


@pytest.mark.parametrize("secret", ["password=SEK07made", "mysql -pSEK07made"])
def test_an_exit_reason_in_a_status(shown, secret):
    Path("status.txt").write_text(STATUS.format(f"login failed with {secret}"))
    assert "login failed with" in shown("diagnose status.txt")


@pytest.mark.real
@pytest.mark.parametrize(
    ("name", "configuration"),
    [
        ("cib.xml", CIB),
        ("a.crm", f"primitive f stonith:fence_ipmilan params ip=bmc password='{KNOWN}'\n"),
        ("a.txt", f"# pcs stonith create f fence_ipmilan ip=bmc password={KNOWN}\n"),
    ],
    ids=["xml", "crm", "pcs"],
)
def test_a_password_of_the_configuration_recurs(shown, name, configuration):
    Path(name).write_text(configuration)
    Path("status.txt").write_text(STATUS.format(f"refused {KNOWN}"))
    assert "refused *********" in shown(f"diagnose status.txt {name}")
    logs = copy_logs(
        "password-in-agent-output", "Executing: /usr/bin/ipmitool", f"no {KNOWN}, tool"
    )
    assert "no *********" in shown(f"diagnose {logs} {name}")


@pytest.mark.real
def test_a_password_recurs_in_a_bundle(shown):
    with tarfile.open(FIXTURES.parent / "bundles/healthy-crmsh4.tar.xz") as bundle:
        for member in filter(tarfile.TarInfo.isfile, bundle):
            path = Path("report", member.name)
            path.parent.mkdir(parents=True, exist_ok=True)
            is_cib = path.name == "cib.xml"
            path.write_bytes(CIB.encode() if is_cib else bundle.extractfile(member).read())
    assert "login failed with *********" in shown("diagnose report")


LOGS = {
    path.stem: path.read_text().replace("Executing: /usr/bin/ipmitool", f"no {KNOWN}, tool")
    for path in sorted((FIXTURES / "password-in-agent-output").iterdir())
}
LOG = "".join(LOGS.values())
CONFIGURATION = CIB.replace(f"login failed with {KNOWN}", "")
CRM = f"primitive f stonith:fence_ipmilan params ip=bmc password='{KNOWN}'\n"
PADDING = f"<!-- {'routine ' * 100}-->\n" * 400


def for_each_node(log, others):
    """Returns the files of a bundle for each node. Only the second has a configuration."""
    files = {name.format(node): text for node in LOGS for name, text in others.items()}
    files = {name: text for name, text in files.items() if KNOWN not in text or "node2" in name}
    return files | {log.format(node): text for node, text in LOGS.items()}


SOURCES = {
    "folder": {"cib.xml": CONFIGURATION, "all.log": LOG},
    "folder with crm text": {"cluster.crm": CRM, "all.log": LOG},
    "large CIB": {"dump": CONFIGURATION.replace("<nodes>", PADDING + "<nodes>"), "all.log": LOG},
    "CIB in one line": {"cib.xml": " ".join(CONFIGURATION.split()), "all.log": LOG},
    "scheduler input": {"pe-input-7.bz2": CONFIGURATION, "all.log": LOG},
    "pasted CIB": {"paste": f"{LOG}# cibadmin -Q\n{CONFIGURATION}"},
    "pasted crm text": {"paste": f"# crm configure show\n{CRM}\n{LOG}"},
    "pasted pcs command": {
        "paste": f"# pcs stonith create f fence_ipmilan password={KNOWN}\n{LOG}"
    },
    "crm_report": for_each_node("{}/journal.log", {"{}/RUNNING": "1", "{}/cib.xml": CONFIGURATION}),
    "sos report": for_each_node(
        "{}/sos_commands/logs/journalctl_--no-pager",
        {"{}/var/lib/pacemaker/cib/cib.xml": CONFIGURATION},
    )
    | {f"{node}/etc/hostname": node for node in LOGS},
    "supportconfig": for_each_node(
        "{}/messages.txt",
        {
            "{}/ha.txt": "#==[ Configuration File ]===#\n# /var/lib/pacemaker/cib/cib.xml\n"
            + CONFIGURATION
        },
    )
    | {
        f"{node}/basic-environment.txt": f"#==[ Command ]===#\n# /bin/uname -a\nLinux {node} 6.4\n"
        for node in LOGS
    },
}


COMMANDS = ["history", "why node3", "diagnose --no-config"]


@pytest.mark.real
@pytest.mark.parametrize(
    ("source", "command"),
    [(source, command) for source in SOURCES for command in COMMANDS],
)
def test_a_password_recurs_in_every_source(shown, source, command):
    for name, text in SOURCES[source].items():
        path = Path("input", name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(bz2.compress(text.encode()) if path.suffix == ".bz2" else text.encode())
    assert "no *********" in shown(f"{command} input{'/paste' * ('paste' in SOURCES[source])}")


def test_a_password_recurs_in_the_logs_of_this_node(tmp_path, monkeypatch):
    (tmp_path / "cib.xml").write_text(CONFIGURATION)
    (tmp_path / "pacemaker.log").write_text(LOG)
    monkeypatch.setattr("hadoctor.collect.logs.live.CIB_PATH", f"{tmp_path}/cib.xml")
    monkeypatch.setattr(
        "hadoctor.collect.probe.tasks.old_logs._find_log_files",
        lambda *_: [f"{tmp_path}/pacemaker.log"],
    )
    monkeypatch.setattr("hadoctor.collect.probe.tasks.old_logs._journal", lambda *_: iter(()))
    logs = repr(join_live_logs({"node1": fetch_logs(ALL_TIME, Machine())}))
    assert ("no *********" in logs, KNOWN in logs) == (True, False)


@pytest.mark.parametrize(
    "log", sorted((FIXTURES / "unread-lines").iterdir()), ids=lambda log: log.stem
)
def test_a_line_that_no_message_matches(shown, log):
    assert "***" in shown(f"diagnose --no-config {log}")
    shown(f"history {log}")


@pytest.mark.parametrize(
    "file", sorted((FIXTURES / "around-a-fix").iterdir()), ids=lambda file: file.name
)
def test_a_diff_of_commands_has_no_unchanged_lines(cli, file):
    diff = cli(f"check --no-config --diff --unsafe-fixes {file}").out.partition("\n\n")[0]
    assert [line[0] for line in diff.splitlines()[2:5]] == ["@", "-", "+"]
    assert "SEK" not in diff


@pytest.mark.parametrize(
    ("line", "is_shown"), [("node n2", True), ("# the password is SEK01made", False)]
)
def test_a_diff_of_a_configuration_keeps_its_public_context(cli, line, is_shown):
    Path("a.crm").write_text(
        f"node n1\n{line}\nprimitive v IPaddr2 params ip=192.0.2.5 cidr_netmaks=24\n"
    )
    diff = cli("check --no-config --diff --unsafe-fixes a.crm").out.partition("\n+primitive")[0]
    assert (f" node n1\n {line}\n" in diff, "SEK" in diff, "*" in diff) == (is_shown, False, False)


def test_a_password_in_the_argument_of_plan(capsys, tmp_path):
    (tmp_path / "cib.xml").write_text(CIB)
    for command in ("sshpass -p SEK01made ssh n1 pcs resource", "sshpass -pSEK01made reboot"):
        with pytest.raises(SystemExit):
            main(["plan", command, "--against", str(tmp_path / "cib.xml")])
        output = "".join(capsys.readouterr())
        assert (bool(output), "SEK0" in output) == (True, False)


def test_a_link_in_a_log_stays_text_in_sarif(cli):
    Path("a.crm").write_text('primitive v IPaddr2 params ip="[a](http://b)"\n')
    results = json.loads(cli("check --no-config --format sarif a.crm").out)["runs"][0]["results"]
    messages = " ".join(result["message"]["text"] for result in results)
    assert ("\\[a\\](" in messages, "[a](" in messages) == (True, False)


@pytest.mark.parametrize("command", ["history", "diagnose"])
def test_free_text_in_a_logged_change_is_withheld(cli, command):
    log = FIXTURES / "free-text-in-a-log/n1.log"
    outputs = [cli(f"{command} {log} --format {name}").out for name in FORMATS[command]]
    assert not [out for out in outputs if "MadeUp" in out]
    assert "pcs resource update app licence=***" in outputs[0]


@pytest.mark.parametrize("command", ["history", "diagnose"])
def test_free_text_is_withheld_where_an_agent_repeats_it(cli, write, command):
    log = (FIXTURES / "free-text-in-a-log/n1.log").read_text()
    error = "Jan 04 10:00:03 n1 app(app)[700]: ERROR: licence Jw71qMadeUp has expired\n"
    write({"n1.log": log.replace("Jan 04 10:00:03", f"{error}Jan 04 10:00:03")})
    outputs = [cli(f"{command} n1.log --format {name}").out for name in FORMATS[command]]
    assert not [out for out in outputs if "MadeUp" in out]
    assert "has expired" in outputs[0]


@pytest.mark.parametrize(
    "test", ["@name='password'", "contains(@name,'passwd')", "@name = 'password' and @value='SEK1'"]
)
def test_an_acl_that_names_a_password_hides_no_other_line(cli, write, test):
    text = (FIXTURES / "an-acl-names-a-password/cluster.crm").read_text()
    write({"cluster.crm": text.replace("@name='password'", test) + "primitive db Dummy fake=a\n"})
    out = cli("check --full cluster.crm").out
    assert "primitive web Dummy" in out
    assert "property stonith-enabled=false" in out
    assert b"SEK1" not in mask_named_secrets(Path("cluster.crm").read_bytes())
