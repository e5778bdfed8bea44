"""No output contains a secret, wherever its line is damaged."""

import io
import random
from pathlib import Path

import pytest

from hadoctor.engine.fingerprint import fingerprint
from hadoctor.engine.fix import fix
from hadoctor.finding import Applicability
from hadoctor.report import FORMATS, renderer
from hadoctor.report.text import difference
from hadoctor.util.secret_names import is_secret_name
from hadoctor.util.secrets import mask_named_secrets, mask_secrets
from tests.cli.conftest import cli
from tests.examples import check
from tests.generated import rounds
from tests.patience import ends

__all__ = ["cli"]

EXAMPLES = rounds(10)
SECRET = "Zq7Xw9Kv4Jm8Hy"
KEY = "".join(random.Random(1).choices("GHJKQVWXYZjqvwxz23456789", k=160))
CRM = "node 1: n1\nnode 2: n2\nprimitive f stonith:fence_ipmilan {}\nproperty stonith-enabled=1\n"
XML = (
    '<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>'
    '<crm_config/><nodes/><resources>\n<primitive id="f" class="stonith" type="fence_ipmilan">\n'
    '<instance_attributes id="a">\n{}\n</instance_attributes></primitive></resources>\n'
    "<constraints/></configuration><status/></cib>\n"
)
CONF = "totem {{\n    version: 2\n    crypto_cipher: aes256\n{}\n    token: 500\n}}\n"
LINES = {
    "plain": ("a.crm", CRM, f"params ip=1 password={SECRET} pcmk_host_list=n3"),
    "quoted": ("a.crm", CRM, f'params ip="1" passwd="{SECRET[:7]} {SECRET[7:]}" port="2"'),
    "continued": ("a.crm", CRM, f"\\\n\tparams \\\n\t\ttoken='{SECRET}' \\\n\top monitor"),
    "pair": ("a.crm", CRM, f'params "community={SECRET[:7]} {SECRET[7:]}" port=2'),
    "nvpair": ("cib.xml", XML, f'<nvpair id="a-1" name="password" value="{SECRET}"/>'),
    "value first": ("cib.xml", XML, f"<nvpair value='{SECRET}' id='a-1' name='api_token'/>"),
    "key": ("corosync.conf", CONF, f"    key: {KEY}"),
}
INSERTED = [*"\"'\\<>&=:#{} x", '\\"', "\\\n", "“", "\xa0"]


def damaged(line):
    """Every line with one character lost, doubled, swapped or added. Names only get typos: with
    anything else in them, nobody can tell that a secret follows."""
    name = next(
        range(line.index(one) + 1, line.index(one) + len(one))
        for one in ("password", "passwd", "api_token", "token", "community", "key")
        if one in line
    )
    for at in range(len(line)):
        yield line[:at] + line[at + 1 :]
        yield line[:at] + line[at] + line[at:]
        yield line[:at] + line[at : at + 2][::-1] + line[at + 2 :]
        yield from (line[:at] + one + line[at:] for one in (["x"] if at in name else INSERTED))


def leaks(output):
    return [
        one[at : at + 5]
        for one in (SECRET, KEY)
        for at in range(len(one) - 4)
        if one[at : at + 5] in output
    ]


def outputs(name, data):
    """Every format, and the diff of all fixes."""
    report, out = check(data, name=name), io.StringIO()
    for one in FORMATS:
        renderer(one)(report, out)
    fixed = fix(data, lambda text: check(text, name=name), frozenset(Applicability))
    return out.getvalue() + "\n".join(difference(data, fixed.data, name, name))


@pytest.mark.parametrize("form", LINES)
def test_every_damaged_line_is_masked(form):
    _, frame, line = LINES[form]
    shown = [
        one
        for one in damaged(line)
        if leaks(mask_named_secrets(frame.format(one).encode()).decode("latin-1"))
    ]
    assert shown == []


@pytest.mark.parametrize("form", LINES)
def test_no_format_shows_a_damaged_secret(form):
    name, frame, line = LINES[form]
    lines = sorted(set(damaged(line)))
    chosen = random.Random(form).sample(lines, min(EXAMPLES, len(lines)))
    assert [one for one in chosen if leaks(outputs(name, frame.format(one).encode()))] == []


@pytest.mark.real
@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.crm", CRM.format(f"params pasword={SECRET}")),
        ("a.crm", CRM.format(f'params password="{SECRET} pcmk_host_list=n2')),
        ("a.crm", CRM.format(f'params password="a\n{SECRET}" port=1')),
        ("a.crm", CRM.format(f"params uri=https://admin:{SECRET}@10.0.0.1/")),
        ("a.crm", CRM.format(f"params password=ab {SECRET}")),
        ("a.crm", CRM.format(f"params password=“a {SECRET}”")),
        ("cib.xml", XML.format(f'<nvpair id="p" name="passwd"\nvalue="it\'s&{SECRET}"/>')),
        ("cib.xml", XML.format(f"<nvpair id=“p” name=“passwd” value=“{SECRET}”/>")),
        ("corosync.conf", CONF.format(f"    key {KEY}")),
        ("corosync.conf", CONF.format(f"    key: {KEY[:140]}\n{KEY[140:]}")),
        ("corosync.conf", CONF.format(f"    key: {KEY[:140]} #{KEY[140:]}")),
        ("corosync.conf", CONF.format(f"    key: {SECRET}").replace("\n", "\r")),
        ("corosync.conf", CONF.format(f"    \x1b[1mkey\x1b[0m: {SECRET}")),
    ],
)
def test_no_option_shows_a_secret(cli, name, text):
    Path(name).write_bytes(text.encode())
    for options in ("--full -v", "--diff --unsafe-fixes -v", "--format html", "--format json"):
        done = cli(f"check {options} {name}")
        assert done.code in (0, 1)
        assert leaks(done.out + done.err) == [], options


@pytest.mark.parametrize(
    "text",
    [
        CONF.format("    token = 3000\n    token 3s\n    token: abc\n    keyfile /etc/key"),
        CONF.format("    tokn=abc\n    # the key is in the vault"),
        "pcs cluster setup web n1 n2 totem token=3000\nruntime.config.totem.token (u32) = 3000",
        "primitive secret-store Dummy\ngroup g token secret-store web\n# the password is elsewhere",
        'primitive a Dummy description="a secret store" params token_file=/x use_token_cache=1',
        "primitive f stonith:fence_scsi params key=1 passwd_script=/bin/x socket=/s",
        '<primitive id="password" type="Dummy"><op name="monitor" id="secret-1" interval="1"/>',
        '<nvpair id="a-password" name="password" value="lrm://"/>',
        "primitive db systemd:postgresql@15-main.service params to=mailto:root@example.com",
        "sudo:    alice : PWD=/home/alice ; USER=root ; COMMAND=/usr/sbin/crm status",
    ],
)
def test_what_is_no_secret_is_shown(text):
    assert mask_named_secrets(text.encode()).decode() == text


@pytest.mark.parametrize(
    "host", ["127.0.0.1:8000", "db:5432", "db.example.com", "[::1]", "tcp(db)/a"]
)
def test_a_login_without_a_scheme_is_masked(host):
    line = f'invalid port in upstream "api:{SECRET}@{host}" in /etc/nginx/nginx.conf:4'
    assert mask_secrets(line.encode()).decode() == line.replace(SECRET, "*" * len(SECRET))


def test_the_parameters_after_a_secret_are_shown():
    line = b'params options="user=a,password=b" passwd="c d" ip="1" token=e op monitor'
    assert (
        mask_named_secrets(line)
        == b'params options="user=a,password=*" passwd=***** ip="1" token=* op monitor'
    )


def test_the_secret_parameters_of_real_agents():
    tables = Path(__file__).parents[2] / "hadoctor/model/pacemaker/metadata"
    rows = (
        row.split(b"\t") for one in tables.rglob("*.tsv") for row in one.read_bytes().splitlines()
    )
    names = {row[1] for row in rows if row[0] == b"parameter"}
    assert b" ".join(sorted(filter(is_secret_name, names))).decode() == (
        "access_key admin_password api_key api_token apikey check_passwd community db_passwd"
        " erlang_cookie hexadecimal_kg ilo_password incoming_password monitor_password monpassword"
        " os_password passwd"
        " password replication_passwd secret secret_key snmp_priv_passwd test_pass test_passwd token"
    )


def test_a_password_that_is_a_word_of_the_message_is_not_given_away():
    def messages(password):
        text = CRM.format(f"params username=admin password={password} pcmk_host_list=n3")
        return [one.finding.message for one in check(text, name="a.crm").findings]

    assert messages("fence") == messages("n3") == messages("node") == messages(SECRET)


def test_fingerprints_of_lines_with_secrets_are_those_of_the_last_release():
    report = check(CRM.format("params token=abc pasword=def passwd='g h"), name="a.crm")
    assert [fingerprint(one) for one in report.findings] == ["6cb4d50a88b59434a4788271de9b3ea7"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    "word",
    ["token ", "params password=", 'name="secret" ', "<nvpair name='pwd' ", 'pass="\\', "key\n"],
)
def test_a_long_text_ends(word):
    with ends():
        assert len(mask_secrets(b"totem {" + word.encode() * 10_000)) == 7 + len(word) * 10_000
