"""The commands, modules and servers that the texts of a service name."""

import pytest

from hadoctor.collect.probe.tasks.destinations import is_server_address, named_destinations
from hadoctor.collect.probe.tasks.script_calls import python_imports, shell_calls


@pytest.mark.parametrize(
    ("script", "commands"),
    [
        ("jq . a | socat - b && flock c; /opt/shop/warm &", "jq socat flock /opt/shop/warm"),
        ("if ! curl -s x; then\n  ocf_run -q rsync a b\nfi", "curl rsync"),
        ('pid=$(pgrep shop); echo "at $(date) `id`; bye"', "pgrep date id"),
        ("A=1 nohup setsid timeout 5 shopd >/dev/null 2>&1 &", "shopd"),
        ('TOP=/opt/shop\nBIN="$TOP/shopd"\n"$BIN" \\\n  start', "/opt/shop/shopd"),
        ("case $1 in\n start|reload) fuser a;;\n stop) lsof;; monitor) true;;\nesac", "fuser lsof"),
        ("start() {\n  jq .\n}\nstart", "jq"),
        ("cat <<END\nless is more\nEND\n# more; less\necho 'a; less' b", "cat"),
        ("if command -v jq >/dev/null; then jq .; else sed 1d; fi", "sed"),
        ("[ -x /opt/hook ] && /opt/hook\nlogger done || true", ""),
        ("kill 1; test -d a; ocf_log info a", ""),
    ],
)
def test_the_commands_of_a_shell_script(script, commands):
    assert shell_calls(script)[0] == commands.split()


def test_an_included_file_counts_unless_the_script_tests_for_it():
    script = ". /opt/shop/lib.sh\n[ -r /etc/default/shop ] && . /etc/default/shop"
    assert shell_calls(script)[1] == ["/opt/shop/lib.sh"]


def test_only_unconditional_imports_count():
    script = (
        '"""Shop.\nimport this\n"""\nimport os.path, yaml as y\nfrom shop.cart import Cart\n'
        "from . import local\ntry:\n    import ujson\nexcept ImportError:\n    pass\n"
    )
    assert python_imports(script) == ["os", "yaml", "shop"]


def named(text, path="/etc/shop.conf"):
    lines = [(line, f"{path}:{number}") for number, line in enumerate(text.split("\n"), 1)]
    return named_destinations(lines)


@pytest.mark.parametrize(
    ("text", "servers"),
    [
        ("proxy_pass http://10.0.0.1:9000/a;", [("10.0.0.1", 9000)]),
        ("proxy_pass https://api.example.org;", [("api.example.org", 443)]),
        ("server n1 10.0.0.5:80 check", [("10.0.0.5", 80)]),
        ("server n1 10.0.0.5 check", [("10.0.0.5", 0)]),
        ("server [2001:db8::5]:80;", [("2001:db8::5", 80)]),
        ("DATABASE=postgres://app:1234@db:5433/app", [("db", 5433)]),
        ('DB_HOST="db"\nDB_PORT=5432', [("db", 5432)]),
        ("host: 10.0.0.5\nport: 6379", [("10.0.0.5", 6379)]),
        ('cache = connect(("10.0.0.5", 6379))', [("10.0.0.5", 6379)]),
        ("--cache=cache:11211", [("cache", 11211)]),
        ("listen 10.0.0.1:80;\n--bind 10.0.0.1:81\nlog 10.0.0.9:514 local0", []),
        ("return 301 https://www.example.org;\nreplicaof 10.0.0.1 6379", []),
        ("stats auth admin:1234\nPASSWORD=abc:1234", []),
        ("upstream app {\n}\nproxy_pass http://app;\nproxy_pass http://$host:80;", []),
        (
            '<os id="http://example.org/12"/>\nhttp://example.org/licence\nxmlns="http://example.org"',
            [],
        ),
        ('<Resource url="jdbc:mysql://db:3306/app"/>', [("db", 3306)]),
        ("gzip on;\nserver {\nallow 10.0.0.1;", []),
    ],
)
def test_the_servers_that_lines_name(text, servers):
    assert [(item.host, item.port) for item in named(text)] == servers


@pytest.mark.parametrize(
    ("text", "is_pool"),
    [
        ("server a:81;\nserver b:82 backup;", True),
        ("server a:81;\nserver b.example.org;", True),
        ("DB1=a:81\nDB2=b:81", True),
        ("BROKERS=a:81,b:81", True),
        ("server a:81;\nserver a:82;", False),
        ("server a:81;\n}\nserver b:81;", False),
        ("DB=a:81\nCACHE=b:82", False),
    ],
)
def test_servers_that_replace_each_other(text, is_pool):
    assert [bool(item.pool) for item in named(text)] == [is_pool] * 2


def test_only_a_string_of_a_program_names_a_server():
    text = 'host = args.host\ndb_host = "db.example.org"\ndb_port = 5432'
    assert [item[:2] for item in named(text, "/opt/shop.py")] == [("db.example.org", 5432)]


def test_no_packet_goes_to_a_link_local_or_special_address():
    addresses = ("169.254.7.7", "fe80::1", "0.0.0.0", "224.0.0.1", "999.1.1.1", "", "10.0.0.1")
    assert [*filter(is_server_address, addresses)] == ["10.0.0.1"]
