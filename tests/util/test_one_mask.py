"""What leaves a node has no secret that the patterns find, and they change no ordinary configuration."""

import json
from pathlib import Path
from xml.etree import ElementTree
from xml.sax.saxutils import escape

import pytest

from hadoctor.collect.inputs.saved_facts import dump_facts, load_facts
from hadoctor.collect.inputs.snapshot import CIB, CONF, SBD, NodeText
from hadoctor.model.redaction import shown_bytes
from hadoctor.source import Source
from hadoctor.util.masks import Masks
from hadoctor.util.secrets import value_has_secret
from tests.cli.conftest import cli
from tests.cli.test_planted_secrets import PHRASES
from tests.differential.scheduler import simulator
from tests.patience import ends
from tests.util.marked import masked, plain

__all__ = ["cli"]

FIXTURES = Path(__file__).parents[2] / "fixtures"
NODE = load_facts((FIXTURES / "bundles/fenced-live2.json").read_bytes())._replace(facts={})
SECRETS = ("Zq7Xw9Kv4J", "medlar", "p!n&apple")
COMMANDS = [
    "redis-cli -a {} ping",
    "sh -c 'redis-cli -a {} ping'",
    'mysqladmin -uroot -p"{}" ping',
    "curl -u admin:{} http://localhost/",
    "sshpass -p {} scp a:/w/%f %p",
    "sqlplus system/{}@db",
    "--wsrep-sst-auth=sst:{}",
    "-u app -p {}",
    "-a {} -n 1",
]
PARAMETER = '<cib><nvpair id="a" name="monitor_cmd" value="%s"/><nvpair id="b" value="c"/></cib>'
PLACES = {
    "parameter": (CIB, PARAMETER),
    "description": (CIB, '<cib><primitive description="%s" id="a"/></cib>'),
    "XML comment": (CIB, "<cib><!-- %s --></cib>"),
    "exit reason": (CIB, '<cib><lrm_rsc_op exit-reason="%s" id="a"/></cib>'),
    "comment": (CONF, "totem {\n    # %s\n}\n"),
    "stray line": (CONF, "totem {\n    %s\n}\n"),
    "setting": (SBD, "# %s\nSBD_PACEMAKER=yes\n"),
}


def in_xml(value):
    return escape(value, {'"': "&quot;"})


def reported(text):
    return shown_bytes(Source("a", text.encode()), 0, len(text)).decode()


def sent(text):
    """Returns a file as a node sends it over SSH."""
    return Masks([text.encode()]).text(text.encode()).decode()


def saved(name, text):
    facts = dump_facts(NODE._replace(texts={name: NodeText("a", text.encode())}))
    return json.loads(facts)["texts"][name]["text"]


@pytest.mark.parametrize(("name", "frame"), PLACES.values(), ids=PLACES)
def test_saved_facts_show_no_secret_that_a_report_hides(name, frame):
    hidden = 0
    for phrase in (*PHRASES, *COMMANDS):
        for secret in SECRETS:
            value = phrase.format(secret).lstrip("-")
            text = frame % (in_xml(value) if name == CIB else value)
            if secret[-5:] not in reported(text):
                hidden += 1
                assert secret[-5:] not in saved(name, text), text
            if name == CIB:
                ElementTree.fromstring(saved(name, text))
    assert hidden > len(PHRASES)


@pytest.mark.parametrize("secret", SECRETS)
@pytest.mark.parametrize("command", COMMANDS)
def test_a_command_in_a_parameter_loses_its_password(command, secret):
    text = PARAMETER % in_xml(command.format(secret))
    assert secret[-5:] not in reported(text) + saved(CIB, text)


@pytest.mark.parametrize(
    "text",
    [
        '<recipient id="a" value="https://chat.example.org/T01/%s"/>',
        '<nvpair name="hexadecimal_kg" value="%s"/>',
        PARAMETER % "AccountName=shop;AccountKey=%s==;EndpointSuffix=example.org",
    ],
)
def test_both_have_the_same_stars(text):
    assert reported(text % SECRETS[0]) == sent(text % SECRETS[0])
    assert SECRETS[0] not in reported(text % SECRETS[0])


@pytest.mark.parametrize(
    "value",
    [
        "-u mon -l authPriv -a SHA -A «pineapple» -x AES -X «medlar-jam»",
        "-A«pineapple» -X '«my medlar jam»'",
        "snmptrap -v 3 -A «pineapple» host",
        "-v3 -A «quince» -X «medlar»",
        *(f"{option} -A «quince»" for option in ("-l authNoPriv", "-a MD5", "-x DES")),
        "-v 2c -c «quince»",
        "ipmitool -y «4711»",
        "/usr/bin/snmpget -A«quince» -c «medlar»",
        "ipmitool -k «quince»",
        "AccountName=shop;AccountKey=«/Zq7+Xw9==»;EndpointSuffix=example.org",
        "Host=db;license_key=«medlar»",
        "SigningKey=«medlar»;Host=db",
        "AccountKey=«Zq7Xw9Kv4J==»",
    ],
)
def test_options_and_connection_strings_lose_only_their_secrets(value):
    assert value_has_secret(plain(value).decode())
    for frame in (PARAMETER, 'alert a /bin/a attributes options="%s" to b'):
        text = plain(frame % value).decode()
        assert reported(text) == sent(text) == masked(frame % value).decode()


@pytest.mark.real
@pytest.mark.parametrize("value", ["-u mon -a SHA -A", "redis-cli -a"])
def test_a_plan_shows_neither_the_old_password_nor_the_new_one(cli, tmp_path, value):
    simulator()
    for name in ("old", "new"):
        alert = f'alert traps /bin/a attributes trap_options="{value} medlar-{name}" to 10.0.0.3'
        (tmp_path / f"{name}.crm").write_text(
            f"node 1: n1\nproperty stonith-enabled=false\n{alert}\n"
        )
    report = cli(f"plan --no-config {tmp_path}/new.crm --against {tmp_path}/old.crm").out
    assert ("trap_options changes" in report, "medlar" in report) == (True, False)


def test_a_connection_string_in_a_log_loses_its_key():
    line = "cannot open AccountName=shop;AccountKey=«medlar» in time"
    assert Masks(()).messages(plain(line)) == masked(line)


def test_no_secret_within_a_value_is_shown(cli):
    file = FIXTURES / "secrets/inside-a-value/cluster.crm"
    report, text = cli(f"check --no-config --full {file}").out, file.read_text()
    assert 'monitor_cmd="********* ** *********' in report
    for output in (report, saved(CIB, text), saved(CIB, cli(f"convert {file} --to cib").out)):
        assert ("***" in output, "SEK" in output, "5ec0de" in output) == (True, False, False)
    assert sent(text) == reported(text)


@pytest.mark.parametrize(
    "text",
    [
        PARAMETER % "pg_isready -h node01 -p 5432 -U postgres",
        PARAMETER % "rsync -a db1:/wal/%f %p",
        PARAMETER % "cp -p archive/%f %p",
        PARAMETER % "curl -f http://localhost:8080/healthCheck",
        PARAMETER % "-p 80:80 -w work",
        PARAMETER % "-X POST -A curl -c 3 -k start",
        PARAMETER % "-p 53:53/udp -Xmx16384m -XX:+UseG1GC",
        PARAMETER % "curl -X POST http://localhost/",
        PARAMETER % "Host=db;SslKey=/etc/ssl/db.key;KeyName=app",
        "[Login]\n;HandlePowerKey=poweroff\nHandlePowerKey=ignore\n",
        PARAMETER % "secret1 secret2",
        '<recipient value="https://monitor.example.org/api/v2/alerts"/>',
        "totem {\n    # token = time to wait\n    # the secret lives in authkey\n}\n",
    ],
)
def test_an_ordinary_configuration_stays(text):
    assert reported(text) == sent(text) == text


def test_the_names_that_the_scheduler_needs_stay():
    text = '<lrm_rsc_op op-secure-params="passwd ipv6addr"/>'
    assert saved(CIB, text) == text


def test_json_stays_valid():
    text = b'{"MESSAGE": "a # password=b", "c": 1}'
    assert json.loads(Masks(()).text(text))["c"] == 1


@pytest.mark.parametrize("start", ["", 'a="b ', "# "])
@pytest.mark.parametrize(
    "piece", ["-p ", '=\\" ', "<!--", "&a", "'a=", "-u a", " ", "value: ", ";Key="]
)
def test_a_hostile_file_ends(start, piece):
    data = f'{start}{piece * 10_000}"'.encode()
    with ends():
        assert len(Masks(()).text(data)) == len(data)


@pytest.mark.parametrize("end", [" failed", " failed: No route to host", ": Connection refused"])
def test_the_error_after_an_assigned_password_stays(end):
    line = Masks(()).line(f"mount -o user=svc,pass=medlar tree //fs/a /a{end}")
    assert ("medlar" in line, "tree" in line, line.endswith(end)) == (False, False, True)
