"""The same text gets the same answer from `check`, `diagnose` and the Python interface, by name and on
standard input."""

import io
import json
import quopri
import textwrap
from pathlib import Path

import pytest

import hadoctor
from hadoctor.cli.check import run_check
from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options
from hadoctor.collect.inputs.restore import as_displayed, restore

FIXTURES = Path(__file__).parents[2] / "fixtures"
FORMS = FIXTURES / "forms"
PATTERNS = ("corpus/*/*.c[or]*", "good/*", "pasted/*/*.*", "forms/*/*", "guides/*/*.*", "blanked/*")
FILES = [path for pattern in PATTERNS for path in sorted(FIXTURES.glob(pattern))]
ONLY_IN_A_FILE = ("a shell prompt was copied", "a code fence", "quoted in a mail", "not filled in")
"""The errors of `check` that are normal in a paste: what surrounds it, and values that were blanked out."""
CONF = (FIXTURES / "good/pcs-two-nodes.conf").read_text().replace("two_node", "two_nodes")
STATUS = (FIXTURES / "pasted/status-agent-missing/status.txt").read_text()
LOG = """\
Mar 10 04:12:01 elm1 corosync[1402]:   [TOTEM ] A processor failed, forming new configuration.
Mar 10 04:12:05 elm1 corosync[1402]:   [TOTEM ] Failed to receive the leave message. failed: 2
Mar 10 04:12:05 elm1 pacemaker-controld[1431]:  notice: Node elm2 state is now lost
"""
CRM = """\
node 1: elm1
primitive data Filesystem params device="/dev/mapper/shared-data" directory="/srv/data" fstype=xfs
primitive vip IPaddr2 params ip=192.0.2.300 cidr_netmask=24 nic=eth0 iflabel=web lvs_support=false
property stonith-enabled=false
"""


@pytest.fixture
def errors(tmp_path, monkeypatch, capsys):
    """Returns the errors that a command finds in the configurations of a text, or None if it is refused."""

    def run(command, data, name="-"):
        monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(data)))
        paths = (name if name == "-" else str(tmp_path / name),)
        if name != "-":
            Path(paths[0]).write_bytes(data)
        # Only `check` would guess that a file is for corosync 2.
        given = (
            {"paths": paths, "target": ("corosync=3.1",)} if command == "check" else {"paths": ()}
        )
        options = Options(**given, no_config=True, format="json")
        with pytest.raises(SystemExit) as ended:
            run_check(options) if command == "check" else run_diagnose(options, None, paths)
        (tmp_path / name).unlink(missing_ok=True)
        findings = json.loads(capsys.readouterr().out or "{}").get("findings", ())
        if ended.value.code == 3 and not findings:
            return None
        return {
            (finding["code"], finding["message"].replace(str(tmp_path / name), "<stdin>"))
            for finding in findings
            if finding["severity"] == "error" and not finding["code"].startswith(("RUN", "DRB"))
        }

    return run


def of_a_paste(errors):
    return {error for error in errors if not any(words in error[1] for words in ONLY_IN_A_FILE)}


@pytest.mark.real
@pytest.mark.parametrize("path", FILES, ids=lambda path: f"{path.parent.name}/{path.name}")
def test_diagnose_reports_the_errors_of_check(errors, path):
    data = path.read_bytes()
    checked = errors("check", data)
    if checked is None:
        # It has no configuration that can be told by its content.
        assert hadoctor.check(text=data).unreadable
        return
    diagnosed = errors("diagnose", data) or set()
    if path.parent.name == "status-with-a-wrong-bindnetaddr":
        # Only `diagnose` reads the host's addresses, and the status that shows corosync 2.
        assert (dict(checked).keys(), dict(diagnosed).keys()) == ({"COR008"}, {"NET006"})
    elif path.parent.name == "pcs-colocation-without-with":
        # Only `diagnose` reads the answer of pcs, which rules out the release that accepts this form.
        assert (checked, dict(diagnosed).keys()) == (set(), {"PCM271"})
    else:
        assert diagnosed <= checked
        assert of_a_paste(checked) <= diagnosed
    if path.suffix in (".conf", ".crm", ".xml", ".txt"):
        name = "corosync.conf" if path.suffix == ".conf" else path.name
        assert errors("check", data, name) == checked
        assert (errors("diagnose", data, name) or set()) == diagnosed


@pytest.mark.real
@pytest.mark.parametrize("command", ["check", "diagnose"])
@pytest.mark.parametrize(
    ("file", "code", "damage"),
    [
        ("damaged-files/corosync.conf", "COR005", "line number"),
        ("damaged-files/cluster.crm", "RES003", "UTF-16"),
        ("damaged-files/cib.xml", "CON002", "host name"),
        ("unknown-prefix/corosync.conf", "COR005", "time stamp"),
    ],
)
def test_a_damaged_file_gets_its_damage_and_its_findings(cli, command, file, code, damage):
    done = cli(f"{command} --no-config --format json {FORMS / file}")
    findings = json.loads(done.out)["findings"]
    codes = {finding["code"] for finding in findings}
    assert code in codes
    assert sum(damage in finding["message"] for finding in findings) == 1
    assert not codes & {"COR002", "COR021"}


@pytest.mark.real
@pytest.mark.parametrize(
    ("line", "code", "phrase"),
    [
        ("diagnose --no-config unknown-prefix/status.txt", 1, "RUN044"),
        ("history unknown-prefix/node3.log", 1, "'db'"),
    ],
)
def test_other_commands_read_altered_text(cli, line, code, phrase):
    command, _, file = line.rpartition(" ")
    done = cli(f"{command} {FORMS / file}")
    assert (done.code, phrase in done.out) == (code, True), done


@pytest.mark.real
def test_a_byte_order_mark_does_not_hide_the_status_of_a_cib(cli):
    marked = FORMS / "cib-with-byte-order-mark/cib.xml"
    Path("cib.xml").write_text(marked.read_text("utf-8-sig"))
    plain, done = (
        cli(f"plan --no-config --stop alpha --against {path}") for path in ("cib.xml", marked)
    )
    assert done == plain
    assert "beta is in standby" in done.out


def test_a_second_version_of_a_configuration_is_named(cli):
    newer = CONF.replace("two_nodes", "two_node")
    Path("paste").write_text(f"Here is the old file:\n{CONF}\nAnd this is the new one:\n{newer}")
    for command in ("check", "diagnose"):
        done = cli(f"{command} --no-config paste")
        assert ("COR005" in done.out, "another version" in done.out + done.err) == (True, True)


@pytest.mark.parametrize(
    ("indent", "reason"),
    [("\t", "line 2: not valid YAML"), ("\u00a0 ", "line 2: a no-break space")],
)
def test_the_damage_in_a_playbook_is_named(indent, reason):
    text = f"- name: address\n{indent}command: pcs resource create vip IPaddr2 ip=192.0.2.9\n"
    (reported,) = hadoctor.check(text=text, name="play.yml").findings
    assert reason in f"line {reported.finding.at.line}: {reported.finding.message}"


@pytest.mark.parametrize("command", ["check", "diagnose"])
def test_zstd_is_named(cli, command):
    Path("input").write_bytes(b"\x28\xb5\x2f\xfd" + bytes(40))
    done = cli(f"{command} --no-config input")
    assert (done.code, "unpack it first" in done.out + done.err) == (3, True)


def restored(text):
    return restore(as_displayed(text.encode())).text.encode("latin-1").decode()


def words(text):
    return [line.split() for line in text.splitlines() if line.strip()]


@pytest.mark.parametrize("text", [CONF, STATUS, LOG, CRM], ids=["conf", "status", "log", "crm"])
@pytest.mark.parametrize(
    "prefix",
    [
        "[08:00:{n:02}] ",
        "2026-12-29T08:00:{n:02}.1234567Z ",
        "Dec 29 08:00:{n:02} ",
        "[2026-12-29 08:00:{n:02}] ",
        "elm1  | ",
        "[elm1] ",
        "{n:3} | ",
        "{n}. ",
        "/etc/notes.txt:{n}:",
        "> {n:6}\t",
        "08:00:{n:02}  elm1: ",
        "build (3) 08:00:{n:02} | ",
    ],
)
def test_any_prefix_is_removed(text, prefix):
    lines = enumerate(text.splitlines(), 1)
    prefixed = "".join(f"{prefix.format(n=n)}{line}".rstrip() + "\n" for n, line in lines)
    assert words(restored(prefixed)) == words(text)


@pytest.mark.parametrize(
    "line",
    [
        "Mar 10 04:12:0{n} elm1 nginx[12]: server {{",
        "Mar 10 04:12:0{n} elm1 postgres[12]: 2026-03-10 04:12:01 UTC LOG:  ready",
        "2026-03-10 04:12:0{n} 0 [Note] InnoDB: Buffer pool loaded",
        "04:12:0{n} elm1 corosync[12]: ready",
        "[  {n}2.000000] drbd r0: conn( Connecting -> Connected )",
        "type=AVC msg=audit(1717503563.844:82{n}): avc:  denied  {{ read }}",
        "notice:  * Move vip{n} ( elm1 -> elm2 )",
        "{n}\telm{n}\tclear",
        "{n}: eth{n}    inet 192.0.2.{n}/24",
        "         {n}          1 elm{n}",
        "nodeid: {n}: connected",
        "192.0.2.{n} elm{n}",
        "node {n}: elm{n}",
        "pcs resource create r{n} ocf:heartbeat:Dummy",
        "ssh 192.0.2.{n} pcs resource cleanup",
        "[root@elm1 ~]# pcs resource create r{n} ocf:heartbeat:Dummy",
        "# primitive r{n} Dummy",
        "| elm{n} | online |",
    ],
)
def test_what_lines_begin_with_by_themselves_stays(line):
    text = "".join(line.format(n=n) + "\n" for n in range(1, 6))
    assert restore(as_displayed(text.encode())) == as_displayed(text.encode())


def as_ansible(text):
    result = json.dumps({"changed": True, "stdout_lines": text.splitlines(), "rc": 0}, indent=4)
    return f"ok: [elm1] => {result}\n"


@pytest.mark.parametrize("text", [CONF, STATUS, LOG, CRM], ids=["conf", "status", "log", "crm"])
def test_the_output_of_ansible_is_decoded(text):
    assert words(restored(as_ansible(text))) == words(text)
    assert set(restore(as_displayed(as_ansible(text).encode())).hosts) == {"elm1", ""}


@pytest.mark.parametrize("text", [LOG, CRM], ids=["log", "crm"])
def test_wrapped_lines_are_joined_and_keep_their_numbers(text):
    filled = "".join(textwrap.fill(line, 72) + "\n" for line in text.splitlines())
    for wrapped in (filled, quopri.encodestring(text.encode()).decode()):
        assert words(restored(wrapped)) == words(text)
        assert restored(wrapped).count("\n") == wrapped.count("\n") > text.count("\n")


@pytest.mark.parametrize("after", ["Unit a.service could not be found.", "elm1# date", "done"])
def test_one_long_line_shows_no_width(after):
    text = f"{LOG.splitlines()[0]}\n{after}\n"
    assert restored(text) == text


@pytest.mark.parametrize("text", [CONF, CRM], ids=["conf", "crm"])
@pytest.mark.parametrize(
    "form", ["{}\n" + LOG, LOG + "\n{}", "Hello, this is our file:\n\n{}\n" + LOG]
)
def test_other_text_does_not_change_the_errors(errors, text, form):
    paste = form.replace("{}", text).encode()
    expected = errors("check", text.encode())
    assert expected
    assert errors("check", paste) == errors("diagnose", paste) == expected
    reported = hadoctor.check(text=paste).findings
    assert {entry.code for entry in reported} == {
        entry.code for entry in hadoctor.check(text=text).findings
    }


def test_a_line_after_a_finished_item_of_a_status_is_not_its_rest():
    text = (
        "  * Current DC: yew1 (version 2.1.5-a3f44794f94) - partition with quorum\nsomething else\n"
    )
    assert restored(text) == text


@pytest.mark.parametrize(
    "prefix", ["2025-03-03T07:49:10.12Z ", "    n1.vagrant: ", "n1: ", "{n:6}\t"]
)
def test_the_damage_of_a_paste_comes_after_the_mistake_in_it(cli, errors, prefix):
    lines = enumerate(CONF.splitlines(), 1)
    data = "".join(f"{prefix.format(n=n)}{line}\n" for n, line in lines).encode()
    plain = errors("check", CONF.encode())
    for command in ("check", "diagnose"):
        assert errors(command, data) == errors(command, data, "corosync.conf")
        assert {code for code, _ in errors(command, data) - plain} == {"COR019"}
    Path("paste").write_bytes(data)
    report = cli("diagnose --no-config paste").out
    assert report.index("COR005") < report.index("COR019"), report


def test_all_of_crm_configure_show_is_a_whole_configuration(errors):
    data = f"n1:~ # crm configure show\n{CRM}colocation c inf: vip date\nn1:~ # \n".encode()
    assert errors("check", data) == errors("diagnose", data)
    assert "CON001" in dict(errors("check", data))


def test_a_cib_that_breaks_off_is_an_error(errors):
    data = (
        f'{CONF}\n[root@n1 ~]# cibadmin -Q\n<cib epoch="4">\n <configuration>\n  <crm_con'.encode()
    )
    assert of_a_paste(errors("check", data)) == errors("diagnose", data)
    assert "PCM007" in dict(errors("diagnose", data))


def test_a_file_that_could_not_be_shown_is_named_and_is_no_lead(cli):
    healthy = (FIXTURES / "pasted/status-after-a-warning-of-ssh/status.txt").read_bytes()
    denied = b"n1:~ # cat /etc/corosync/corosync.conf\ncat: /etc/corosync/corosync.conf: Permission denied\n"
    Path("paste").write_bytes(
        denied
        + b"n1:~ # cat /var/log/a.log.gz\n"
        + b"a\x8b" * 20
        + b"\nn1:~ # crm status\n"
        + healthy
    )
    done = cli("diagnose --no-config paste")
    assert ("RUN301" in done.out, "lines 2 and 4" in done.out + done.err) == (False, True), done


def test_a_line_that_does_not_parse_reaches_the_parser(errors):
    text = CONF.replace("    version: 2", "    version 2")
    assert errors("diagnose", f"{text}\n{LOG}".encode()) == errors("check", text.encode())
    assert errors("check", text.encode()) > errors("check", CONF.encode())
