"""Which ports a step opens, and whether it exposes the key. Each alternative has a row that it alone
decides: a step that wrongly counts as an opening or a protection makes a finding vanish."""

import shlex

import pytest

from hadoctor.collect.inputs.host_setup import key_modes, ports
from hadoctor.source import Source

AT = Source("a.sh", b"").whole
KEY = "/etc/corosync/authkey"
UDP = "-p udp --dport 5405"
RULE = f"{UDP} -j ACCEPT"


def opens(openings):
    return any(opening.accepts("udp", 5405) for opening in openings)


def command_openings(command):
    program, *words = shlex.split(command)
    return list(ports.in_command(program, words, AT))


def parameters(task):
    module, *pairs = shlex.split(task)
    return module, dict(pair.split("=", 1) for pair in pairs)


OPENING_COMMANDS = [
    *(f"iptables {option} INPUT {RULE}" for option in ("-A", "-I", "--append", "--insert")),
    f"ip6tables -A INPUT {RULE}",
    f"iptables -A INPUT {UDP} --jump ACCEPT",
    f"iptables -A INPUT {RULE} --state NEW",
    "iptables -A INPUT ! -p tcp --dport 1 -j ACCEPT",
    "iptables -A INPUT -p udp --dport 1024: -j ACCEPT",
    "ufw limit 5405",
    "ufw allow from 10.0.0.1 port 1",
    "ufw allow to 10.0.0.1",
    "ufw allow on eth1",
    "ufw allow 5404:5406/udp",
    "ufw allow from 10.0.0.1 proto udp",
    "firewall-offline-cmd --add-port=5405/udp",
    "firewall-cmd --add-source=10.0.0.1",
    "firewall-cmd --zone=trusted",
    "firewall-cmd --set-target ACCEPT",
    "firewall-cmd --add-protocol=udp",
    "firewall-cmd --add-rich-rule='rule port port=5405 protocol=udp accept'",
    "nft -f rules",
    "nft include rules",
    "source more",
    ". more",
]
OTHER_COMMANDS = [
    *(f"iptables -A {chain} {RULE}" for chain in ("OUTPUT", "FORWARD")),
    f"iptables -D INPUT {RULE}",
    f"iptables -A INPUT {UDP}",
    *(f"iptables -A INPUT {UDP} -j {target}" for target in ("DROP", "REJECT", "LOG")),
    f"iptables -A INPUT -i lo {RULE}",
    *(f"iptables -A INPUT {RULE} {option} RELATED" for option in ("--state", "--ctstate")),
    *(
        f"iptables -A INPUT -p udp {option} 1 -j ACCEPT"
        for option in ("--dport", "--dports", "--destination-port", "--destination-ports")
    ),
    *(f"iptables -A INPUT {option} tcp -j ACCEPT" for option in ("-p", "--protocol")),
    "ufw deny 5405",
    *(f"ufw {word} allow 5405" for word in ("delete", "route")),
    "ufw allow out 5405",
    *(f"ufw default allow {direction}" for direction in ("outgoing", "routed")),
    *(f"ufw allow {word} 1" for word in ("in", "log", "log-all")),
    "ufw allow in on lo",
    "ufw allow from 10.0.0.1 app OpenSSH",
    "firewall-cmd --zone=high-availability",
    "firewall-cmd --zone=public",
    "ufw allow to any port 1",
    "ufw allow to any app OpenSSH",
    "firewall-cmd --add-service=ssh",
    "firewall-cmd --add-rich-rule='rule port port=1 protocol=udp accept'",
    "firewall-cmd --add-rich-rule='rule service name=ssh accept'",
    "firewall-cmd --add-rich-rule='rule port port=5405 protocol=udp drop'",
    "nft add rule t c udp dport 1 accept",
    "nft add rule t c udp dport '{ 1, 2 }' accept",
]


@pytest.mark.parametrize("command", [*OPENING_COMMANDS, *OTHER_COMMANDS])
def test_which_commands_open_the_port(command):
    assert opens(command_openings(command)) is (command in OPENING_COMMANDS)


@pytest.mark.parametrize(
    ("command", "is_rejected"),
    [
        ("ufw allow 5405", False),
        ("ufw allow 5404:5405", True),
        ("ufw allow 5404:5405/udp", False),
        ("ufw allow 5404-5405/udp", True),
        ("ufw allow to any port 5404:5405 proto esp", False),
        ("ufw allow from $NET to any port 5404:5405", False),
        ("ufw allow $PORTS", False),
        ("firewall-cmd --add-port=5405", True),
        ("firewall-cmd --add-port=5405/udp", False),
        ("firewall-cmd --add-port=$PORT", False),
    ],
)
def test_which_commands_are_rejected(command, is_rejected):
    assert any(opening.rejection for opening in command_openings(command)) is is_rejected


@pytest.mark.parametrize(
    ("task", "expected"),
    [
        ("firewalld port=5405/udp", True),
        *((f"firewalld port=5405/udp state={state}", False) for state in ("disabled", "absent")),
        ("ufw rule=allow port=5405", True),
        ("copy rule=allow port=5405", False),
        *((f"ufw rule=allow port=5405 delete={word}", False) for word in ("yes", "True")),
        *((f"ufw rule={rule} port=5405", False) for rule in ("", "deny", "reject")),
        *((f"ufw rule=allow {name}=1", False) for name in ("port", "to_port")),
        *((f"ufw rule=allow {name}=tcp", False) for name in ("proto", "protocol")),
        *((f"ufw rule=allow {name}=OpenSSH", False) for name in ("name", "app")),
        ("ufw rule=allow port=5405 direction=out", False),
        ("iptables chain=INPUT jump=ACCEPT destination_port=5405", True),
        ("iptables chain=INPUT jump=ACCEPT destination_port=1", False),
        ("iptables chain=INPUT jump=ACCEPT destination_ports=1", False),
    ],
)
def test_which_tasks_open_the_port(task, expected):
    assert opens(ports.in_task(*parameters(task), AT)) is expected


@pytest.mark.parametrize("option", ["-A", "-I"])
def test_a_saved_rule_opens_the_port(option):
    assert opens(ports.in_saved_rules(Source("rules", f"{option} INPUT {RULE}".encode())))


def effect(steps):
    return " ".join("protects" if step.protects else "exposes" for step in steps)


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        (f"chmod 644 {KEY}", "exposes"),
        (f"chmod 640 {KEY}", "protects"),
        ("chmod 644 /etc/corosync/*", "exposes"),
        ("chmod -R 755 /etc/corosync", "exposes"),
        ("chmod 755 /etc/corosync", ""),
        ("chmod -R 755 /etc/other", ""),
        ("chmod 400 $KEY", "protects"),
        ("chmod 644 $KEY", ""),
        ("chmod 400 /etc/other", ""),
        (f"chmod g+r {KEY}", "protects"),
        (f"chmod +r {KEY}", "exposes"),
        (f"chmod o+r {KEY}", "exposes"),
        (f"chmod o+w {KEY}", "exposes"),
        (f"chmod +w {KEY}", "protects"),
        (f"chmod o+x {KEY}", "protects"),
        (f"install key {KEY}", "exposes"),
        (f"cp {{folder}}/public {KEY}", ""),
        (f"cp public {KEY}", "exposes"),
        (f"cp private {KEY}", ""),
        (f"cp missing {KEY}", ""),
        (f"mv public {KEY}", ""),
        ("cp public /etc/other", ""),
    ],
)
def test_what_a_command_does_to_the_key(tmp_path, command, expected):
    for name, mode in (("public", 0o644), ("private", 0o600)):
        (tmp_path / name).touch()
        (tmp_path / name).chmod(mode)
    program, *words = command.format(folder=tmp_path).split()
    at = Source(f"{tmp_path}/a.sh", b"").whole
    assert effect(key_modes.in_command(program, words, "", at)) == expected


@pytest.mark.parametrize(
    ("command", "creates"),
    [
        ("corosync-keygen", True),
        ("pcs cluster setup", True),
        ("crm cluster init", True),
        ("pcs cluster start", False),
        ("echo cluster setup", False),
    ],
)
def test_which_commands_make_a_new_key(command, creates):
    program, *words = command.split()
    assert key_modes.creates_key(program, words) is creates


@pytest.mark.parametrize(
    ("task", "is_number", "expected"),
    [
        (f"copy dest={KEY}", False, "exposes"),
        ("copy dest=/etc/other", False, ""),
        (f"file path={KEY}", False, ""),
        (f"stat path={KEY}", False, ""),
        *((f"file {name}={KEY} mode=0644", False, "exposes") for name in ("path", "name")),
        *((f"file path={KEY} mode=0400 state={state}", False, "") for state in ("absent", "link")),
        *(
            (f"file path=/etc/corosync mode=0755 recurse={word}", False, "exposes")
            for word in ("yes", "true")
        ),
        (f"copy dest={KEY} mode=400", True, "exposes"),
        (f"copy dest={KEY} mode=400", False, "protects"),
        (f"copy dest={KEY} mode=0400", True, "protects"),
        ("copy dest=/etc/other mode=400", True, ""),
    ],
)
def test_what_a_task_does_to_the_key(task, is_number, expected):
    steps = key_modes.in_task(*parameters(task), AT, is_mode_a_number=is_number)
    assert effect(steps) == expected
