"""What `check` says about ports, the key and the host without a node, and what it says it has not checked."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest

import hadoctor

CONF = (Path(__file__).parents[2] / "fixtures/host-setup/corosync.conf").read_text()
TWO_LINKS = CONF.replace("nodeid: 1", "nodeid: 1\nring1_addr: 10.0.0.1").replace(
    "nodeid: 2", "nodeid: 2\nring1_addr: 10.0.0.2"
)
KEY = "/etc/corosync/authkey"
REJECTED = "ufw allow 5404, 5405, 5406\n"
TCP = "ufw allow 5405/tcp\n"
COPY = f"- copy:\n    src: authkey\n    dest: {KEY}\n"
SAVED = "*filter\n-A INPUT -i lo -j ACCEPT\n-A INPUT -p tcp --dport 5405 -j ACCEPT\n"
NFT = (
    "table inet f {\nchain i {\nct state established accept\ntcp dport { 22, 5405 } accept\n}\n}\n"
)
PORT_TASK = "- ansible.posix.firewalld:\n    port: 5404-5405/udp\n    state: enabled\n"
DEFAULTS = "- module_defaults: {ufw: {proto: udp}}\n  block:\n"
CASES = [
    ({"notes": REJECTED}, "FW004 mistake"),
    ({"a.sh": REJECTED}, "FW004 mistake"),
    ({"a.sh": "ufw allow 80, 443\nufw allow 5405"}, ""),
    ({"a.sh": f"# {REJECTED}echo {REJECTED}"}, ""),
    ({"a.sh": "P=5405\nssh n1 sudo firewall-cmd --add-port $P"}, "FW004 mistake"),
    ({"a.sh": "firewall-cmd --add-port={5404,5405}/udp --add-port=5405/$P"}, ""),
    ({"a.md": f"```\n$ sudo {REJECTED}```"}, "FW004 mistake"),
    ({"a.md": f"```\n# {REJECTED}```"}, "FW004 mistake"),
    ({"a.md": f"Never run {REJECTED}"}, ""),
    ({"a.md": f"```\n{TCP}```", "b.sh": "ufw allow 5405/udp"}, "FW003 advice"),
    ({"a.yml": f"- shell: {REJECTED}"}, "FW004 mistake"),
    ({"a.yml": "- ufw: rule=allow port=5404:5406"}, "FW004 mistake"),
    ({"a.yml": "- ufw: rule=allow port=5404:5406 proto=udp"}, ""),
    ({"a.yml": "- firewalld: port={{ item }}\n  loop: [5405/tcp]"}, "FW003 advice"),
    ({"a.sh": "corosync-keygen\nchmod -R 755 /etc/corosync"}, "SEC003 mistake"),
    ({"a.sh": "chmod -R 755 /etc/corosync\ncorosync-keygen"}, ""),
    ({"a.sh": "firewall-cmd --add-port=2224/tcp 5405/udp"}, "FW004 mistake"),
    ({"a.sh": "firewall-cmd --add-port=2224/tcp --add-port 5405/udp"}, ""),
    ({"a.yml": DEFAULTS + "  - ufw: rule=allow port=5404:5406"}, ""),
    ({"a.yml": DEFAULTS + "  - ufw: rule=allow port=5404-5406"}, "FW004 mistake"),
    ({"a.md": f"```\n$ {REJECTED}ERROR: Wrong number of arguments\n```"}, ""),
    ({"a.md": f"```\n$ {REJECTED}$ ufw x\nERROR: Invalid syntax\n```"}, "FW004 mistake"),
    ({"a.sh": TCP}, "FW003 advice"),
    ({"a.sh": TCP + "ufw allow OpenSSH"}, "FW003 advice"),
    ({"a.sh": TCP + "ufw allow from 192.168.0.0/24"}, ""),
    ({"a.sh": TCP + ". ./more"}, ""),
    ({"a.sh": TCP, "b.yml": "- ufw: {rule: allow, port: '{{ port }}', proto: udp}"}, ""),
    ({"a.sh": "firewall-cmd --add-port=5405/tcp --add-service=high-availability"}, ""),
    ({"a.sh": "iptables -I INPUT -p tcp --dport 5405 -j DROP"}, ""),
    ({"rules.v4": SAVED}, "FW003 advice"),
    ({"rules.v4": SAVED + "-I INPUT -p udp --dport 5405 -j ACCEPT"}, ""),
    ({"nftables.conf": NFT}, "FW003 advice"),
    ({"nftables.conf": NFT + "insert rule inet f i udp dport 5405 accept"}, ""),
    ({"a.yml": PORT_TASK}, ""),
    ({"a.yml": PORT_TASK, "corosync.conf": TWO_LINKS}, "FW004 advice"),
    ({"a.yml": COPY}, "SEC003 advice"),
    ({"a.yml": COPY + f"- file: path={KEY} mode=400"}, ""),
    ({"a.yml": COPY + "    mode: '0644'"}, "SEC003 mistake"),
    ({"a.yml": COPY + "    mode: 400"}, "SEC003 advice"),
    ({"a.yml": COPY + "    mode: 256"}, ""),
    ({"a.yml": COPY + "    mode: '{{ mode }}'"}, ""),
    ({"a.sh": "cd /etc/corosync\nchmod a+r authkey"}, "SEC003 mistake"),
    ({"a.sh": "install -m 644 authkey /etc/corosync/"}, "SEC003 mistake"),
    ({"a.sh": f"chmod 644 {KEY}\nchmod go= {KEY}"}, ""),
    ({"a.sh": "chmod 755 /etc/corosync\nchmod 644 other/authkey"}, ""),
    ({"a.sh": f"pcs resource cleanup\n# hadoctor: ignore[FW004]\n{REJECTED}"}, ""),
    ({"a.yml": f"# hadoctor: ignore[SEC003]\n{COPY}"}, ""),
    ({"a.md": f"<!-- hadoctor: ignore[FW004] -->\n```\n{REJECTED}```"}, ""),
]


@pytest.mark.parametrize(("files", "expected"), CASES)
def test_steps(write, files, expected):
    report = hadoctor.check(str(write({"corosync.conf": CONF, **files})))
    counted = [item for item in report.findings if item.within(("FW", "SEC003"))]
    found = (f"{item.code} {item.kind.value}" for item in (*counted, *report.uncounted_findings))
    assert ", ".join(found) == expected
    assert (report.broken, report.unused) == ((), ())
    # Only the advice about documents and about a copy of the key is without effect.
    for item in report.uncounted_findings:
        assert item.kind.value == "advice"
        assert not item.finding.at.source.name.endswith((".sh", ".yml"))


@pytest.mark.real
@pytest.mark.parametrize(("script", "code"), [(REJECTED, 1), (TCP, 0)])
def test_only_a_mistake_stops_the_commit(cli, write, script, code):
    write({"a.sh": script})
    subprocess.run("git init -q && git add .", shell=True, check=True)
    assert cli("check --pre-commit").code == code
    assert cli("check --pre-commit --count scripts").code == 1


@pytest.mark.parametrize("name", "human json json-lines sarif junit github gitlab html".split())
def test_a_named_file_counts_in_every_format(cli, write, name):
    write({"corosync.conf": CONF, "rules.v4": SAVED})
    done = cli(f"check corosync.conf rules.v4 --format {name}")
    assert (done.code, "but corosync uses udp/5405" in done.out) == (1, True)


def test_a_baseline(cli, write):
    write({"a.sh": REJECTED})
    cli("check a.sh --write-baseline known.json")
    assert (cli("check a.sh").code, cli("check a.sh --baseline known.json").code) == (1, 0)


def test_a_fix_keeps_the_suppression(cli, write):
    text = f"pcs resource cleanup\n# hadoctor: ignore[FW004]\n{REJECTED}"
    folder = write({"a.sh": text})
    cli("check --fix --unsafe-fixes a.sh")
    assert (folder / "a.sh").read_text() == text


@pytest.mark.parametrize(
    ("folder", "mode", "content", "expected"),
    [
        ("etc/corosync", 0o644, "secret", (1, True)),
        ("etc/corosync", 0o400, "secret", (0, False)),
        ("etc/corosync", 0o644, "$ANSIBLE_VAULT;", (0, False)),
        ("web", 0o644, "secret", (0, True)),
    ],
)
def test_the_key_beside_a_file(cli, write, folder, mode, content, expected):
    root = write({f"{folder}/corosync.conf": CONF, f"{folder}/authkey": content})
    (root / folder / "authkey").chmod(mode)
    done = cli(f"check {folder}")
    assert (done.code, "SEC003" in done.out) == expected
    assert ("authkey permissions" in done.out) != ("SEC003" in done.out)


@pytest.mark.parametrize(
    ("folder", "mode", "finding"),
    [
        ("etc/corosync", 0o644, "error SEC003 every user can read the key (mode 0644)"),
        ("web", 0o666, "warning SEC003 every user can change the key (mode 0666)"),
    ],
)
def test_what_is_said_about_the_key_beside_a_file(cli, write, folder, mode, finding):
    root = write({f"{folder}/corosync.conf": CONF, f"{folder}/authkey": "secret"})
    (root / folder / "authkey").chmod(mode)
    report = cli(f"check {folder} --count all").out
    assert finding in report
    assert f"fix:\n           chmod 0400 {folder}/authkey\n" in report


@pytest.mark.parametrize(
    ("folder", "options", "code"),
    [
        ("etc/corosync", "", 1),
        ("etc/corosync", "--pre-commit", 0),
        ("web", "", 0),
        ("web", "--count all", 1),
    ],
)
def test_when_the_key_beside_a_file_counts(cli, write, folder, options, code):
    root = write({f"{folder}/corosync.conf": CONF, f"{folder}/authkey": "secret"})
    (root / folder / "authkey").chmod(0o666)
    assert cli(f"check {folder}/corosync.conf --select SEC003 {options}").code == code


@pytest.mark.parametrize(
    ("address", "codes"),
    [("192.168.5.0", ["NET006"]), ("192.168.0.255", ["NET001"]), ("192.168.0.0", [])],
)
@pytest.mark.parametrize("path", ["corosync.conf", "."])
def test_a_wrong_bindnetaddr_needs_no_option(cli, write, path, address, codes):
    interface = f"totem {{\ninterface {{\nbindnetaddr: {address}\n}}"
    write({"corosync.conf": CONF.replace("totem {", interface)})
    done = cli(f"check {path}")
    assert (done.code, [word for word in done.out.split() if word[:3] == "NET"]) == (0, codes)


def test_the_unchecked_host_is_named(cli, write):
    write({"corosync.conf": CONF})
    assert "not checked: firewall, authkey permissions, time sync" in cli("check corosync.conf").out
    assert "TIM007" in cli("check -v corosync.conf").out
    assert "not checked" not in cli("check --select QUO corosync.conf").out
    assert "no problems" not in cli("check --select FW,SEC003,TIM corosync.conf").out


@pytest.mark.parametrize(
    ("name", "text", "words"),
    [
        (
            "a.yml",
            "- command: pcs constraint order vip then balancer",
            "('balancer' is defined in no",
        ),
        ("a.yml", "- command: pcs stonith update a fence_apc ip={{ a }}", "1 (not understood)"),
        ("corosync.conf.erb", "\n<% @a.each do |b| %>\n" + CONF, "'for' in line 2 is not closed"),
        ("corosync.conf.erb", "<% end %>\n" + CONF, "line 1 belongs to no open block"),
        ("corosync.conf.j2", "\n{% for a in b %}\n" + CONF, "needs to be closed is 'for'"),
        ("corosync.conf.j2", "{% for a in b %}\n{% endif %}\n" + CONF, "j2:2:1: error PCM286"),
        (
            "corosync.conf.j2",
            CONF.replace("nodeid: 1", "nodeid: {{ a }\nx: {{ b }}"),
            "not valid Jinja: unexpected '}'",
        ),
        ("corosync.conf.j2", "{% endif %}\n" + CONF, "j2:1:1: error PCM286"),
    ],
)
def test_a_gap_is_shown(cli, write, name, text, words):
    write({name: text, "b.sh": "pcs resource create vip IPaddr2 ip=10.0.0.9 cidr_netmask=24"})
    out = cli("check .").out
    assert words in out
    assert "no problems found" not in out
    assert not json.loads(cli("check . --format json").out).get("dropped")


@pytest.mark.parametrize(
    "value",
    [
        "{{ {'a': 1}[b] }}",
        "{{ a | replace('{{', '}') }}",
        "{{ a }}\n# {% raw %}{{ a } }}{% endraw %}",
    ],
)
def test_braces_in_a_sound_template(cli, write, value):
    write({"corosync.conf.j2": CONF.replace("nodeid: 1", f"nodeid: {value}")})
    assert cli("check corosync.conf.j2").code == 0


@pytest.mark.real
def test_the_hook_shows_a_wrong_bindnetaddr_once(cli, write):
    interface = "totem {\ninterface {\nbindnetaddr: 192.168.5.0\n}"
    write({"corosync.conf": CONF.replace("totem {", interface)})
    subprocess.run("git init -q && git add .", shell=True, check=True)
    done = cli("check --pre-commit")
    assert (done.code, "NET006" in done.out) == (0, True)
    commit = "git -c user.name=a -c user.email=a@example.com commit -qm a"
    subprocess.run(f"{commit} && touch other && git add .", shell=True, check=True)
    assert cli("check --pre-commit").out.startswith("outside this commit: 1 piece of advice")


def test_the_hint_for_a_task_is_in_yaml(cli, write):
    write({"a.yml": "- ufw: {rule: allow, port: 5404-5406, proto: udp}"})
    assert 'write port: "5404:5406" and proto: udp' in cli("check a.yml").out


@pytest.mark.real
def test_the_hook_says_that_it_has_read_sound_steps(cli, write):
    write({"a.sh": "ufw allow 5405/udp"})
    subprocess.run("git init -q && git add .", shell=True, check=True)
    done = cli("check --pre-commit")
    assert (done.code, "read 1 file: ports and key" in done.out) == (0, True)


def test_no_selected_rule_is_about_the_steps(cli, write):
    write({"a.sh": "ufw allow 5405/udp"})
    done = cli("check --select QUO a.sh")
    assert (done.code, "no problems" in done.out) == (0, False)
    assert "no problems" in cli("check --select FW a.sh").out


@pytest.mark.parametrize(
    ("name", "text", "shown"),
    [
        ("a.sh", f"install -o root -m 644 a {KEY}; tool -m 644 medlar", "install -o root -m 644 "),
        (
            "nftables.conf",
            "#!/usr/sbin/nft -f\n" + NFT.replace("} accept", "} accept comment medlar"),
            "tcp dport { 22, 5405 } accept",
        ),
    ],
)
def test_only_the_harmless_words_of_a_step_are_shown(cli, write, name, text, shown):
    write({name: text})
    out = cli(f"check {name}").out
    assert shown in out
    assert "medlar" not in out
