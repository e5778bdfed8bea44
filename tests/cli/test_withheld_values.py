"""No output shows a value that is not known to be public, although no pattern could recognise it."""

import json
import random
import string
import subprocess
from html import escape
from pathlib import Path
from types import SimpleNamespace

import pytest

import hadoctor
from hadoctor.cli.dialogue import Dialogue
from hadoctor.cli.lsp.diagnostics import diagnose
from hadoctor.cli.lsp.document import OpenDocument
from hadoctor.cli.options import DEFAULT_OPTIONS
from hadoctor.cli.repair_documents import _withheld_plan
from hadoctor.collect.logs.live import fetch_logs, join_live_logs
from hadoctor.collect.logs.period import Period
from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.engine.withholding import withheld_values
from hadoctor.facts import Unknown
from hadoctor.model.public import parts_of
from hadoctor.model.public.parts import with_stars
from hadoctor.model.public.saved_cib import withheld_cib
from hadoctor.repair.permit.saved_plan import SavedChange, SavedPlan
from hadoctor.repair.work.step import CuredSymptom
from hadoctor.report import FORMATS
from hadoctor.source import Source
from hadoctor.util.secrets import mask_line
from tests.generated import rounds

FIXTURES = Path(__file__).parents[2] / "fixtures"
SECRETS = FIXTURES / "secrets"
CIB = (SECRETS / "a-masked-value-in-an-exit-reason/cib.xml").read_text()
PARAMETERS = "cmdline_options options extra_opts monitor_cmd dsn license pin x-auth blob".split()
VALUES = ["{}", "-x {}", "app:{}@db1/shop", "username=app%{}", "run {} now", "ro,{}", "/{}"]

# `$P` is a parameter, `$V` a free text, and `$S` a single word. Each line with one also has a mistake.
CRM = """\
node 1: n1 attributes $P="$V" standby=maybe
primitive app ocf:heartbeat:anything description="$V" params binfile=/bin/app $P="$V" pidfle=/run/a # $V
primitive b Dummy params $P=$S $S stat=/run/b \\
    $P='$V' op monitor intervall=10s $P="$V" meta target-role=Startd $P=$S
primitive c Dummy params $P="$V
primitive d Dummy params $P "$V" state=/run/d
# $V
location l app inf: n9 description="$V"
alert mail /srv/mail.sh attributes $P=$S to "$V" bogus=
property stonith-enable=false $P="$V"
"""
PCS = """\
pcs resource create app ocf:heartbeat:anything binfile=/bin/app $P="$V" pidfle=/run/a # $V
pcs stonith create f fence_ipmilan -a $S -p $S pcmk_host_list=n1
pcs resource create b Dummy "$P=$V" $S stat=/run/b op monitor intervall=10s $P=$S
pcs resource update app $P='$V' binfle=/bin/b
pcs resource creat c Dummy $P="$V"
pcs alert recipient add mail value="$V" description="$V" --bogus
pcs property set stonith-enable=false $P="$V"
pcs resource frobnicate app $S
crm cluster jion -c $S
pcs cluster auth n1 n2 hacluster $S
crm resource secret app sett $P $S
crm resource parm app set $P "$V"
crm configure primitive e Dummy params $P="$V" stat=/run/e
"""
LINES = PCS.splitlines()
TEXTS = {
    "a.crm": CRM,
    "a.pcs": "\n".join(LINES[:8]) + "\n",
    "a.sh": f"#!/bin/sh\n{PCS}",
    "variables.sh": '#!/bin/sh\nA="$V"; B=$S\npcs resource create b Dummy $P="$A" stat=/b $P=x${B}\n',
    "heredoc.sh": f"#!/bin/sh\ncrm configure <<'END'\n{CRM}END\n",
    "ssh.sh": "#!/bin/sh\nssh n1 \"pcs resource create b Dummy $P='$V' stat=/run/b\"\n",
    "guide.md": f"# Setup\n\n```sh\n{PCS}```\n\n```\n{CRM}```\n",
    "tasks.yml": "".join(f"- ansible.builtin.shell: |\n    {line}\n" for line in LINES),
    "role.yml": """\
ha_cluster_resource_primitives:
  - id: b
    agent: ocf:heartbeat:Dummy
    instance_attrs:
      - attrs: [{name: stat, value: /run/b}, {name: $P, value: "$V"}]
""",
    "a.crm.j2": 'primitive b Dummy params $P="{{ login }} $V" stat={{ path }}\n',
    "config.txt": (FIXTURES / "pcs-config/shop-0.11.txt")
    .read_text()
    .replace("the web server (public)", "$V")
    .replace("cidr_netmask=24", '$P="$V"')
    .replace("migration-threshold=3", "$P=$S"),
    "corosync.conf": """\
# $V
totem { # $V
    version: 2
    // $V
    cluster_name: shop # $V
    tokn: 3000
    $P: $V
    $S
    # hadoctor: ignore[TOT006] $V
    token: 3000 # $V
    token: 3000
}
quorum {
    provider: corosync_votequorum
    device {
        model: net
        heuristics {
            exec_check: check $V
        }
    }
}
""",
    "cib.xml": """\
<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config/><nodes/><resources><!-- $V --><primitive id="b" class="ocf" provider="heartbeat" type="Dumy" \
description="$V"><instance_attributes id="i"><nvpair id="p" name="$P" value="$V"/>\
<nvpair id="q" value="$V" name="$P" $P="$V"/></instance_attributes></primitive></resources><constraints/>\
<alerts><alert id="a" path="/a"><recipient id="r" value="$V"/></alert></alerts></configuration><status/></cib>
""",
    "damaged.xml": """\
<cib validate-with="pacemaker-3.9"><configuration><resources><primitive id="b" class="ocf" type="Dummy">
<instance_attributes id="i"><nvpair id="p" name="$P" value="$V/><nvpair id="q" name="$P" value=$S/>
""",
}


class Planter:
    """Fills the free-text positions of a text with random secrets."""

    def __init__(self, seed):
        self.chance, self.secrets = random.Random(seed), []

    def word(self):
        letters = self.chance.choice([string.ascii_lowercase, string.ascii_letters + string.digits])
        self.secrets.append(
            "q" + "".join(self.chance.choices(letters, k=self.chance.randint(7, 15)))
        )
        return self.secrets[-1]

    def fill(self, text):
        makers = {
            "$P": lambda: self.chance.choice(PARAMETERS),
            "$V": lambda: self.chance.choice(VALUES).format(self.word()),
            "$S": self.word,
        }
        for mark, make in makers.items():
            while mark in text:
                text = text.replace(mark, make(), 1)
        return text

    def leaks(self, output):
        return [line for line in output.splitlines() if any(word in line for word in self.secrets)]


def output_of(cli, line):
    done = cli(line)
    assert done.code < 4, done.err
    return done.out + done.err


@pytest.mark.parametrize("seed", range(rounds(3)))
@pytest.mark.parametrize("name", TEXTS)
def test_no_format_of_check_shows_a_secret(cli, name, seed):
    planter = Planter(f"{name}{seed}")
    lines = TEXTS[name].replace("\\\n", "\0").splitlines(keepends=True)
    # One mistake can hide the others, so later rounds leave some out.
    is_list = name.endswith((".crm", ".pcs", "a.sh"))
    kept = [line for line in lines if not (seed and is_list) or planter.chance.random() < 0.6]
    Path(name).write_text(planter.fill("".join([lines[0], *kept[1:]]).replace("\0", "\\\n")))
    check = f"check --no-config -v --full {name}"
    outputs = " ".join(f"--output {form}=report.{form}" for form in FORMATS)
    shown = [
        output_of(cli, f"{check} {outputs}"),
        output_of(cli, f"{check} --format json-lines"),
        output_of(cli, f"{check} --diff --unsafe-fixes"),
        output_of(cli, f"{check} --write-baseline report.baseline"),
        *(path.read_text() for path in Path().glob("report.*")),
        *(reported.finding.message for reported in hadoctor.check(name).findings),
        output_of(cli, f"{check} --fix --unsafe-fixes"),
    ]
    assert json.loads(Path("report.json").read_text())["findings"]
    assert planter.leaks("\n".join(shown)) == []


LOG = """\
Jan 05 10:00:00 web1 anything(app)[100]: ERROR: login with {0} failed
Jan 05 10:00:00 web1 pacemaker-controld[90]: notice: Result of start operation for app on web1: error \
(login with {0} failed)
"""


def failed_cib(planter):
    """Returns a CIB whose exit reasons repeat the secret of a parameter."""
    value = planter.fill('name="$P" value="$V"')
    cib = CIB.replace('name="cmdline_options" value="-x Hn52qMadeUp"', value)
    return cib.replace("Hn52qMadeUp", escape(planter.secrets[0]))


@pytest.mark.real
@pytest.mark.parametrize("seed", range(rounds(4)))
def test_no_message_or_log_repeats_a_secret(cli, seed):
    planter = Planter(seed)
    Path("cib.xml").write_text(failed_cib(planter))
    Path("pacemaker.log").write_text(LOG.format(planter.secrets[0]))
    Path("mail.txt").write_text(Path("cib.xml").read_text() + Path("pacemaker.log").read_text())
    formats = {
        "diagnose": (*FORMATS, "json-summary"),
        "history": ("json", "html"),
        "check": FORMATS,
    }
    for command, names in formats.items():
        for inputs in ("cib.xml pacemaker.log", "mail.txt") if command != "check" else ("cib.xml",):
            outputs = " ".join(f"--output {form}=report.{form}" for form in names)
            shown = output_of(cli, f"{command} -v {inputs} {outputs}")
            assert "login with ***" in shown or command == "check"
            reports = [Path(f"report.{form}").read_text() for form in names]
            assert planter.leaks("\n".join((shown, *reports))) == [], (command, inputs)


@pytest.mark.real
@pytest.mark.parametrize("seed", range(rounds(2)))
def test_why_and_plan_show_no_secret(cli, seed):
    planter = Planter(seed)
    Path("cib.xml").write_text(failed_cib(planter))
    Path("pacemaker.log").write_text(LOG.format(planter.secrets[0]))
    Path("change.pcs").write_text(planter.fill('pcs resource update app $P="$V" pidfle=/a\n'))
    Path("wrong.pcs").write_text(planter.fill("pcs resource update app $P=$S $S\n"))
    for line in (
        "why app cib.xml pacemaker.log -v",
        "why app cib.xml pacemaker.log --format json",
        *(
            f"plan {change} --against cib.xml -v --format {form}"
            for change in ("change.pcs", "wrong.pcs")
            for form in ("human", "json", "markdown")
        ),
    ):
        shown = output_of(cli, line)
        assert "app" in shown or "wrong.pcs" in shown
        assert planter.leaks(shown) == [], line


def test_secrets_that_no_pattern_knows(cli):
    check = f"check --no-config {SECRETS}/secrets-that-no-pattern-knows/setup.sh"
    for options in ("", "--diff --unsafe-fixes", "--format html"):
        shown = output_of(cli, f"{check} {options}")
        assert "MadeUp" not in shown
        assert all(word in shown for word in ("jion", "pidfle", "fstyp"))
    assert "device=//nas/share directory=/srv" in cli(check).out


def test_a_masked_value_in_an_exit_reason(cli, monkeypatch):
    monkeypatch.setattr("hadoctor.scheduler.simulate._LocalRunner.run", lambda *_: "not installed")
    shown = cli(f"diagnose --no-config {SECRETS}/a-masked-value-in-an-exit-reason/cib.xml").out
    assert "RUN044" in shown
    assert "login with *********** failed" in shown


CONF = (SECRETS / "secret-in-the-context-of-a-diff/corosync.conf").read_text()


def test_a_secret_in_the_context_of_a_diff(cli):
    Path("corosync.conf").write_text(CONF)
    done = cli("check --no-config --diff --unsafe-fixes corosync.conf")
    assert "-    tokn: 3000\n+    token: 3000\n" in done.out
    assert ("MadeUp" in done.out, done.err) == (False, "")


@pytest.mark.real
@pytest.mark.parametrize("seed", range(rounds(10)))
def test_patch_applies_a_diff_whatever_its_context(cli, seed):
    planter = Planter(seed)
    wrong = CONF.replace("two_node:", "two_nodes:").replace("crypto_hash:", "crypto_hsh:")
    lines = [
        line + (planter.fill("# $V\n") if planter.chance.random() < 0.25 else "")
        for line in wrong.splitlines(keepends=True)
    ]
    for folder in ("patched", "fixed"):
        Path(folder).mkdir()
        Path(folder, "corosync.conf").write_text("".join(lines))
    diff = cli("check --no-config --diff --unsafe-fixes patched/corosync.conf").out
    cli("check --no-config --fix --unsafe-fixes fixed/corosync.conf")
    subprocess.run(["patch", "--batch", "--fuzz=0", "-p0"], input=diff, text=True, check=True)
    assert planter.leaks(diff) == []
    assert Path("patched/corosync.conf").read_text() == Path("fixed/corosync.conf").read_text()


def test_generate_protects_and_withholds_free_text(cli):
    planter = Planter(0)
    service = (
        'agent = "ocf:heartbeat:anything", parameters = { binfile = "/a", cmdline_options = "$V" }'
    )
    description = (
        (FIXTURES / "writing/web.toml").read_text().replace('agent = "systemd:haproxy"', service)
    )
    Path("web.toml").write_text(planter.fill(description))
    assert cli("generate web.toml -o out").code == 0
    holders = {path.name for path in Path("out").iterdir() if planter.leaks(path.read_text())}
    assert holders == {"cluster.toml", "cluster.crm", "cluster.pcs.sh"}
    assert {Path("out", name).stat().st_mode & 0o777 for name in holders} == {0o600}
    assert holders <= set(Path("out/.gitignore").read_text().split())
    Path("web.toml").write_text(planter.fill(description.replace("$V", "-y $S and more")))
    for line in ("generate web.toml --diff out", "generate --from out --describe"):
        shown = output_of(cli, line)
        assert "cmdline_options" in shown
        assert planter.leaks(shown) == [], line


def test_the_dialogue_of_a_repair_repeats_no_secret(capsys):
    dialogue = Dialogue(DEFAULT_OPTIONS)
    dialogue.withheld = withheld_values((), [Source("cib.xml", CIB.encode())])
    dialogue.say("login with Hn52qMadeUp failed")
    dialogue.show(iter([[("plain", "login with Hn52qMadeUp failed")]]))
    assert capsys.readouterr().out == "login with *********** failed\n" * 2


def test_the_json_and_the_errors_of_a_drill_repeat_no_secret(capsys):
    dialogue = Dialogue(DEFAULT_OPTIONS)
    dialogue.withheld = withheld_values((), [Source("cib.xml", CIB.encode())])
    dialogue.print_json({"problems": ["login with Hn52qMadeUp failed"]})
    dialogue.warn("login with Hn52qMadeUp failed")
    assert "".join(capsys.readouterr()).count("login with *********** failed") == 2


def test_the_editor_repeats_no_secret():
    text = CONF.replace("tokn: 3000", "token: 3000 # Hn52qMadeUp")
    diagnostics = diagnose(OpenDocument("file:///work/corosync.conf", 1, text))
    messages = " ".join(diagnostic.json["message"] for diagnostic in diagnostics)
    assert "the comment '# ***********' becomes part" in messages
    assert "MadeUp" not in messages


def test_a_saved_plan_repeats_no_secret():
    report = hadoctor.check(str(SECRETS / "a-masked-value-in-an-exit-reason/cib.xml"))
    subject = SimpleNamespace(report=report)
    assert report.findings
    text, hidden = "login with Hn52qMadeUp failed", "login with *********** failed"

    def plan(text):
        change = SavedChange(text, "n1", (text,), (), False, (CuredSymptom("X", text),), (), "ab12")
        return SavedPlan((change,), False, (), (text,))

    assert _withheld_plan(plan(text), subject) == plan(hidden)


def test_the_logs_of_another_node_come_with_its_cib():
    absent = Unknown("no such file")
    node = SimpleNamespace(
        on_node=lambda *_: absent,
        reads=lambda paths, *_: [absent] * len(paths),
        read=lambda path, *_: CIB.encode() if path == CIB_PATH else absent,
        now=lambda: 0.0,
    )
    logs = join_live_logs({"n1": fetch_logs(Period("", "", 0), node)})
    assert withheld_values((), logs.configurations).mask("Hn52qMadeUp") == "*" * 11


@pytest.mark.parametrize("value", ["Hn52qMadeUp", "731", '"ab cd"'])
def test_a_guessed_rename_does_not_make_a_value_public(cli, value):
    Path("a.crm").write_text(f"primitive a ocf:heartbeat:anything params binfile=/a usr={value}\n")
    diff = cli("check --no-config --diff --unsafe-fixes a.crm").out
    assert " user=" in diff
    assert value not in diff


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.crm", "location l ap rule 10: {} eq {}\n"),
        ("a.pcs", "pcs constraint location ap rule score=10 {} ne string {} --forse\n"),
        (
            "cib.xml",
            '<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>'
            '<crm_config/><nodes/><resources/><constraints>\n<rsc_location id="l" rsc="ap"><rule id="r"'
            ' score="1"><expression id="e" attribute="{}" operation="eq" value="{}"/></rule></rsc_location>'
            "\n</constraints></configuration><status/></cib>\n",
        ),
    ],
)
def test_a_rule_shows_only_the_value_of_a_public_attribute(name, text):
    for attribute, is_shown in (("tok", False), ("site", True), ("#uname", True)):
        data = text.format(attribute, "Hn52qMadeUp").encode()
        assert (b"Hn52qMadeUp" in with_stars(data, parts_of(data, name))) is is_shown
        # The scheduler needs the value.
        assert name != "cib.xml" or b"Hn52qMadeUp" in withheld_cib(data)


def test_a_short_password_does_not_mask_a_word_of_a_message(cli):
    Path("a.sh").write_text(
        "#!/bin/sh\npcs stonith create f fence_ipmilan password=a\npcs node attribute n1 x=1 --forse\n"
    )
    assert "unknown word '--forse' in a pcs command" in cli("check --no-config a.sh").out


@pytest.mark.parametrize(
    "line", ["iptables: -A INPUT -p udp --dport 5405 -j DROP", "-A ufw-user-input -p udp -j DROP"]
)
def test_a_firewall_rule_is_not_masked(line):
    assert mask_line(line) == line
