"""Sessions with `hadoctor lsp`."""

import subprocess

import pytest

import hadoctor
from hadoctor.edit import apply
from tests.cli.lsp.client import COMMAND, CONF, FIXTURES, PATIENCE, Client, edited, split

pytestmark = pytest.mark.real

CRM = 'primitive vip IPaddr2 description="😀é" params ip=10.0.0.9 cidr_netmsk=24\n'
PCS = "pcs resource create vip IPaddr2 ip=192.0.2.9 cidr_netmsk=24\n"
CIB = """<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">
<!-- 😀 --><nvpair id="p" name="no-quorum-polcy" value="stop"/>
</cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration></cib>
"""


@pytest.fixture(scope="module")
def client(tmp_path_factory):
    client = Client(tmp_path_factory.mktemp("editor"))
    with client.process.stdin:
        assert client.request("shutdown")["error"]["code"] == -32002
        able = {"workspace": {"workspaceEdit": {"documentChanges": True}}}
        assert client.request("initialize", {"capabilities": able})["result"]["capabilities"]
        yield client
        assert client.request("shutdown")["result"] is None
        assert client.request("textDocument/hover")["error"]["code"] == -32600
        client.send("exit")
        assert client.process.wait(PATIENCE) == 0


def codes(diagnostics):
    return [one["code"] for one in diagnostics if "code" in one]


def fixed(text, action):
    (change,) = action["edit"]["documentChanges"]
    return edited(text, *change["edits"])


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("corosync.conf", CONF),
        ("corosync.conf", (FIXTURES / "tutorial" / "corosync.conf").read_text()),
        ("a b.crm", CRM),
        ("cib.xml", CIB),
        ("a.pcs", PCS),
        ("a.sh", f"#!/bin/sh\necho 😀; sudo {PCS}"),
        ("a.md", f"# Guide\n\n```console\n$ {PCS}```\n"),
    ],
    ids=["conf", "tutorial", "crm", "cib", "pcs", "script", "document"],
)
def test_findings_and_fixes_are_those_of_the_report(client, tmp_path, name, text, line_end):
    file, text = tmp_path / name, text.replace("\n", line_end)
    shown = client.open(file, text)
    expected = hadoctor.check_text(text, str(file)).findings
    assert [(one["code"], split(text, one["range"])[1]) for one in shown] == [
        (one.code, one.finding.at.text.rstrip("\r\n")) for one in expected
    ]
    fixes = [fix for one in expected if (fix := one.finding.fix) and fix.edits]
    assert fixes
    assert sorted(
        (fixed(text, one), one["isPreferred"], one["title"].startswith("Unsafe"))
        for one in client.fixes()
    ) == sorted(
        (apply(text.encode(), list(fix.edits)).decode(), kind == "safe", kind == "unsafe")
        for fix in fixes
        if (kind := fix.applicability.value) != "guided"
    )


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.sh", "#!/bin/sh\napt install pcs\npcs status\n"),
        ("a.md", "# Notes\n\nWe use pcs and crm here.\n\n```sh\nmake test\n```\n"),
    ],
)
def test_silence_in_scripts_and_documents_without_a_configuration(client, tmp_path, name, text):
    assert client.open(tmp_path / name, text) == []


def test_findings_follow_the_changes_and_end_with_the_file(client, tmp_path):
    first = client.open(tmp_path / "corosync.conf", CONF)
    client.change(CONF.replace("}", "", 1))
    assert set(codes(client.diagnostics())) - set(codes(first))
    for end in range(-50, 0):
        client.change(CONF[:end])
    client.change(CONF)
    assert client.diagnostics() == first
    client.tell("didClose")
    assert client.diagnostics() == []


def test_a_fix_right_after_a_change_fits_the_new_text(client, tmp_path):
    client.open(tmp_path / "a.crm", CRM)
    client.change(text := "node n1\n\n" + CRM)
    actions = client.fixes(2, 2)
    assert text.replace("netmsk", "netmask") in [fixed(text, one) for one in actions]
    assert actions[0]["edit"]["documentChanges"][0]["textDocument"] == client.document
    assert client.fixes(1, 1) == client.fixes(only=["source.fixAll"]) == []


def test_hover_explains_the_option_and_the_finding(client):
    shown = client.open("untitled:Untitled-1", CONF)
    finding = next(one for one in shown if one["range"]["start"]["line"] == 3)
    page = client.ask("hover", position=finding["range"]["start"])["contents"]["value"]
    assert page.startswith("totem.token\n")
    assert finding["code"] in page


def test_settings_are_read_again_and_errors_in_them_are_shown(client, tmp_path):
    def saved(settings):
        (tmp_path / "hadoctor.toml").write_text(settings)
        client.tell("didSave")
        return client.diagnostics()

    default = client.open(tmp_path / "web" / "corosync.conf", CONF)
    code = codes(default)[0]
    assert codes(saved(f'ignore = ["{code}"]')) == [one for one in codes(default) if one != code]
    saved(f"unfixable = {codes(default)}")
    assert client.fixes() == []
    for invalid in ("ignore = [", 'ignore = ["XYZ"]'):
        warning, *rest = saved(invalid)
        assert "default settings" in warning["message"]
        assert rest == default


def test_no_code_runs_from_the_folder_of_a_file(client, tmp_path):
    (tmp_path / "hadoctor.toml").write_text('rules = ["site"]')
    (tmp_path / "site").mkdir()
    for name in ("__init__.py", "x001_own.py"):
        code = f'SCOPE = "corosync"\nopen({str(tmp_path / "ran")!r}, "w").close()\n'
        (tmp_path / "site" / name).write_text(code)
    assert codes(client.open(tmp_path / "corosync.conf", CONF))
    assert not (tmp_path / "ran").exists()


@pytest.mark.parametrize(
    ("name", "text"),
    [("pom.xml", "<project/>\n"), ("new.crm", "\n"), ("uidgid.d/a", "uidgid {\n uid: 0\n}\n")],
)
def test_nothing_to_report(client, tmp_path, name, text):
    assert client.open(tmp_path / name, text) == []


def test_a_configuration_that_is_not_checked_says_so(client, tmp_path):
    (warning,) = client.open(tmp_path / "corosync.conf", CONF + "#\n" * 130_000)
    assert warning["message"].startswith("not checked: too large")


def test_places_in_quoted_text(client, tmp_path):
    text = "".join(f"> {line}\n" for line in CONF.splitlines())
    shown = client.open(tmp_path / "corosync.conf", text)
    assert "two_nodes" in [split(text, one["range"])[1] for one in shown]


def test_odd_characters(client, tmp_path):
    assert codes(client.open(tmp_path / "corosync.conf", "# \ud800 \udcff\n" + CONF))
    assert client.fixes()
    client.change("# a\rb\n" + CONF)
    assert client.fixes() == []


@pytest.mark.parametrize(
    ("body", "code"),
    [
        (b"{", -32700),
        (b"[]", -32600),
        (b'{"id": "a", "method": []}', -32601),
        (b'{"id": "a", "method": "textDocument/hover", "params": 1}', -32602),
    ],
)
def test_the_session_survives_a_bad_message(client, body, code):
    client.send("textDocument/didOpen", {})
    client.write(body)
    assert client.until(lambda message: "error" in message)["error"]["code"] == code


@pytest.mark.parametrize(
    ("data", "code", "said"),
    [
        (b"hello\n", 3, b"Content-Length"),
        (b"Content-Length: 99999999999\r\n\r\n", 3, b"larger than"),
        (b"Content-Length: 9\r\n\r\n{", 1, b""),
    ],
)
def test_a_broken_stream_ends_the_server(data, code, said):
    done = subprocess.run(COMMAND, input=data, capture_output=True, timeout=PATIENCE)
    assert (done.returncode, done.stdout) == (code, b"")
    assert said in done.stderr
