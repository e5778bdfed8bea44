"""A made-up secret in any line of any fixture is in no output, whatever the command and the format."""

import json
import random
from pathlib import Path

import pytest

from hadoctor.collect.inputs.saved_facts import dump_facts, load_facts
from tests.cli.test_secrets import STATUS
from tests.cli.test_selinux import LOG
from tests.generated import rounds

FIXTURES = Path(__file__).parents[2] / "fixtures"
SECRET = "Zq7Xw9Kv4J"
PHRASES = [
    "password={}",
    "with password {}",
    "db_password: {}",
    "secret = {}",
    "erlang_cookie={}",
    "IDENTIFIED BY '{}'",
    "https://me:{}@example.com/",
    "amqp://me:a@b/c#{}@example.com/",
    "https://example.com/a?sig={}",
    "sshpass -p {}",
]
FORMATS = {
    "check": ("human -v --full", "json", "sarif", "html", "github", "junit"),
    "diagnose": ("human -v", "json", "html"),
    "history": ("human -v", "json", "html"),
}
PLAN_FORMATS = ("human", "json", "markdown")
CRM = """\
node 1: n1
node 2: n2
primitive db ocf:heartbeat:Dummy params state=/run/db
location ban db -inf: n1
property stonith-enabled=false
"""
PCS = """\
pcs resource create db ocf:heartbeat:Dummy state=/run/db
pcs constraint location db avoids n1
pcs property set stonith-enabled=false
"""
CONF = """\
totem {
    version: 2
    cluster_name: a
}
nodelist {
    node {
        name: n1
        nodeid: 1
        ring0_addr: 192.0.2.1
    }
}
"""
SUBJECTS = [
    ("a.crm", CRM, "db"),
    ("a.sh", PCS, "db"),
    ("corosync.conf", CONF, "n1"),
    ("cib.xml", (FIXTURES / "secrets/known-password-in-exit-reason/cib.xml").read_text(), "web"),
    ("a.log", LOG, "lb"),
    ("status.txt", STATUS.format("no login"), "web"),
]
"""A text of each kind, with the name of its file and of something to ask about."""
MAX_SIZE = 6000
"""Larger fixtures are cut, which keeps the test quick."""
EVERY_LINE = 1.0


def text_fixtures():
    files = (path for path in sorted(FIXTURES.rglob("*")) if path.is_file())
    return [path for path in files if path.suffix not in (".xz", ".gz", ".bz2", ".json", ".py")]


def planted(text, chance):
    """Returns a text with a secret at the end of some of its lines, or of all."""
    share = chance.choice((0.05, 0.3, EVERY_LINE))
    return "".join(
        f"{line} {chance.choice(('', '', '# '))}{chance.choice(PHRASES).format(SECRET)}\n"
        if chance.random() < share
        else f"{line}\n"
        for line in text.splitlines()
    )


def leaks(output):
    return [line[:300] for line in output.splitlines() if SECRET[:6].lower() in line.lower()]


@pytest.mark.real
@pytest.mark.parametrize("seed", range(rounds(25)))
def test_no_command_shows_it(cli, seed):
    chance = random.Random(seed)
    files = text_fixtures()
    # Each folder is as likely as any other, however many files it has.
    folder = chance.choice(sorted({path.relative_to(FIXTURES).parts[0] for path in files}))
    fixture = chance.choice([path for path in files if path.is_relative_to(FIXTURES / folder)])
    name = fixture.name.replace(" ", "_")
    Path(name).write_text(planted(fixture.read_text(errors="replace")[:MAX_SIZE], chance))
    lines = [
        f"check --no-config --diff --unsafe-fixes -v {name}",
        *(f"{command} --format {chance.choice(FORMATS[command])} {name}" for command in FORMATS),
    ]
    for line in lines:
        done = cli(line)
        # Annotations for GitHub have no summary, so a file without findings gets none.
        assert done.out or done.err or ("--format github" in line and done.code == 0)
        assert leaks(done.out + done.err) == [], f"{line} ({fixture})"


@pytest.mark.real
@pytest.mark.parametrize("seed", range(rounds(len(SUBJECTS))))
def test_no_other_command_shows_it(cli, seed):
    chance = random.Random(seed)
    name, text, subject = SUBJECTS[seed % len(SUBJECTS)]
    Path(f"old-{name}").write_text(text)
    Path(name).write_text(planted(text, chance))
    for line in (
        f"why {subject} {name} {chance.choice(('-v', '--format json'))}",
        f"plan {name} --against old-{name} -v --format {chance.choice(PLAN_FORMATS)}",
        f"plan old-{name} --against {name} -v --format {chance.choice(PLAN_FORMATS)}",
        f"plan --stop n1 --against {name}",
        f"show config {name}",
        f"show config --config {name}",
        f"generate {name}",
        f"generate --from {name} --describe",
    ):
        done = cli(line)
        assert done.out or done.err
        assert leaks(done.out + done.err) == [], line
    # What `convert` prints is the configuration itself, but its messages are not.
    for form in ("cmap", "cib", "crm", "pcs"):
        assert leaks(cli(f"convert {name} --to {form}").err) == [], form


@pytest.mark.parametrize(
    "line",
    [
        *(f"plan old.conf --against new.conf --format {form}" for form in PLAN_FORMATS),
        "generate --from new.conf --describe",
        "check new.conf --format html",
    ],
)
def test_a_name_in_corosync_conf_does_not_show_it(cli, line):
    Path("old.conf").write_text(CONF)
    comment = f" # password={SECRET}"
    Path("new.conf").write_text(
        CONF.replace(": n1", f": n1{comment}").replace(": a", f": a{comment}")
    )
    output = cli(line).out
    assert "# ********" in output
    assert leaks(output) == []


@pytest.mark.parametrize("phrase", PHRASES)
def test_saved_facts_lack_it(phrase):
    saved = json.loads((FIXTURES / "bundles/fenced-live2.json").read_text())
    line = f"a message {phrase.format(SECRET)}"
    saved["facts"]["Log"]["symptoms"] = [{"kind": "denied", "times": 1, "line": line, "origin": ""}]
    assert leaks(json.dumps(saved))
    assert leaks(dump_facts(load_facts(json.dumps(saved).encode()))) == []
