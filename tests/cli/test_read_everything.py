"""A run passes only if it has read every cluster file that it has found."""

import json
import re
from pathlib import Path

import pytest

from hadoctor.collect.inputs import folder_search
from hadoctor.collect.inputs.templates import branches
from tests.cli.test_counting import GOOD

FIXTURES = Path(__file__).parents[2] / "fixtures/broken-files"
SH = "#!/bin/bash\n"
CREATE = "pcs resource create vip IPaddr2 ip=192.0.2.9 cidr_netmask=24\n"
MISSPELT = CREATE.replace("netmask", "netmsk")
KIB = "# " + "x" * 1021 + "\n"
GAPS = {
    "cib.xml": "Error: unable to get cib\n",
    "old/cib [1].xml/cib.xml": "",
    "web-cib.xml": "<html><body>502 Bad Gateway</body></html>\n",
    "long.sh": SH + CREATE + "\n" * 1_100_000,
    "loops.sh": SH + "for a in 1 2 3 4 5 6 7 8; do " * 12 + "pcs resource create r$a Dummy\n",
    "ports.sh": f"{SH}{KIB * 1025}ufw allow 5404, 5405\n",
    "deep.yml": f"- command: {CREATE}  vars: {'[' * 100}{']' * 100}\n",
    "corosync.conf.j2": "totem {\n  cluster_name: {{ a }}\n}\n" + KIB * 513,
    "nested.crm.j2": "{% for a in b %}" * 300 + "primitive a Dummy\n" + "{% endfor %}" * 300,
}
ONLY_LISTED = {
    "README.md": f"```sh\n{CREATE}```\n" + "\n" * 1_100_000,
    "tests/cib.xml": "Error: unable to get cib\n",
    "vault/cib.xml": "$ANSIBLE_VAULT;1.1;AES256\n6231\n",
    "vault/corosync.conf": "$ANSIBLE_VAULT;1.1;AES256\n6231\n",
    "crypt/cluster.crm": "\0GITCRYPT\0\x13\x7f\x01",
    "lfs/cib.xml": "version https://git-lfs.github.com/spec/v1\noid sha256:4d7a\nsize 9\n",
    "logrotate/corosync.conf": "/var/log/corosync/error.log {\n  rotate 4\n  compress\n}\n",
    "cib-metadata.xml": '<?xml version="1.0"?>\n<resource-agent name="cib"/>\n',
    "cluster.pp": "cs_primitive { 'vip': primitive_type => 'IPaddr2' }\n",
    "helper.sh": f"{SH}on_node a crm configure primitive vip ocf:heartbeat:IPaddr2\n",
}
COMMANDS = ("check .", "check --pre-commit")


@pytest.fixture(autouse=True)
def _every_file_is_tracked(monkeypatch):
    monkeypatch.setattr(folder_search, "tracked_files", folder_search.walk)


def stoppers(cli, directory="."):
    """Returns the code and the line of each finding that stops a commit."""
    done = cli(f"check --pre-commit --no-config --format json {directory}")
    findings = [item for item in json.loads(done.out)["findings"] if item["severity"] != "info"]
    assert done.code == bool(findings)
    return [(item["code"], item["line"]) for item in findings]


@pytest.mark.parametrize("name", GAPS)
def test_a_gap_fails_the_run_until_the_printed_line_excludes_it(cli, write, name):
    write({"corosync.conf": GOOD, name: GAPS[name]})
    done = cli("check --pre-commit")
    assert (done.code, f"{name}: not checked" in done.out) == (3, True)
    (line,) = re.findall(r"(?m)^ +(exclude = .*)$", done.err)
    write({"hadoctor.toml": f"{line}\n"})
    assert cli("check --pre-commit").code == 0


@pytest.mark.parametrize(
    "name", "human brief json json-lines sarif junit github gitlab html nagios".split()
)
def test_every_format_names_a_gap(cli, write, name):
    write({"corosync.conf": GOOD, "nested.crm.j2": GAPS["nested.crm.j2"]})
    done = cli(f"check . --format {name}")
    assert (done.code, "nested.crm.j2" in done.out, "nested too deeply" in done.out) == (
        3,
        True,
        True,
    )
    assert 'exclude = ["nested.crm.j2"]' in done.err


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("name", ONLY_LISTED)
def test_what_is_only_listed(cli, write, name, command):
    write({"corosync.conf": GOOD, name: ONLY_LISTED[name]})
    done = cli(command)
    assert (done.code, f"not read: ./{name}" in done.out) == (0, True)


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("cluster.crm", "ERROR: running cibadmin -Ql: Could not connect to the CIB\n"),
        ("corosync.conf", "cat: /etc/corosync/corosync.conf: No such file or directory\n"),
    ],
)
def test_an_error_message_saved_as_a_configuration_fails(cli, write, name, text):
    write({name: text})
    assert cli("check --pre-commit").code == 1


@pytest.mark.parametrize("pattern", ["old", "old/", "./old", "old/*", "*.sh", "old/lab/setup.sh"])
def test_the_patterns_of_exclude(cli, write, monkeypatch, pattern):
    settings = f'exclude = ["{pattern}"]\n'
    root = write({"hadoctor.toml": settings, "corosync.conf": GOOD, "old/lab/setup.sh": MISSPELT})
    done = cli("check .")
    assert (done.code, "setup.sh: excluded by the settings" in done.out) == (0, True)
    assert cli("check --pre-commit old/lab/setup.sh").code == 0
    assert cli("check old/lab/setup.sh").code == 1
    assert cli("check . --no-config").code == 1
    monkeypatch.chdir(root / "old/lab")
    assert cli("check --pre-commit").code == 0


def test_fix_leaves_an_excluded_file_alone(cli, write):
    root = write({"hadoctor.toml": 'exclude = ["setup.sh"]\n', "setup.sh": SH + MISSPELT})
    cli("check . --fix --unsafe-fixes --count all")
    assert (root / "setup.sh").read_text() == SH + MISSPELT


def test_the_printed_line_keeps_the_patterns_of_the_settings(cli, write):
    write({"pyproject.toml": '[tool.hadoctor]\nexclude = ["old"]\n', "cib.xml": ""})
    done = cli("check --pre-commit")
    assert 'change exclude in pyproject.toml to:\n  exclude = ["old", "cib.xml"]\n' in done.err
    assert "exclude" not in cli("check cib.xml").err


@pytest.mark.parametrize("value", ['"old"', "[1]", '[""]'])
def test_exclude_must_be_a_list_of_paths(cli, write, value):
    write({"hadoctor.toml": f"exclude = {value}\n"})
    assert cli("check .").code == 2


def test_a_mistake_in_the_eighth_branch(cli):
    assert stoppers(cli, FIXTURES / "eighth-branch") == [("RES003", 16)]


@pytest.mark.parametrize("test", ["site == 's{}'", "flag{}"])
@pytest.mark.parametrize("form", ["{{% elif {} %}}\n", "{{% endif %}}{{% if {} %}}\n"])
def test_a_mistake_in_the_last_of_many_branches(cli, write, test, form):
    statement = "primitive vip{0} IPaddr2 params ip=192.0.2.{0} {1}=24\n"
    text = "".join(
        form.format(test.format(n))
        + statement.format(n, "cidr_netmsk" if n == 30 else "cidr_netmask")
        for n in range(1, 31)
    )
    write({"cluster.crm.j2": f"{{% if never %}}{text}{{% endif %}}\n"})
    assert stoppers(cli) == [("RES003", 60)]


def test_a_branch_that_is_never_printed_is_no_gap(cli, write):
    text = "{% if a == 'x' %}{% if a == 'y' %}\nprimitive b Dummy\n{% endif %}{% endif %}\n"
    write({"cluster.crm.j2": f"primitive a Dummy\n{text}"})
    assert stoppers(cli) == []


def test_a_mistake_in_the_else_of_a_loop(cli, write):
    statement = "primitive vip IPaddr2 params ip={{ ip }} cidr_netmask=24\n"
    otherwise = "primitive vip IPaddr2 params ip=192.0.2.1 cidr_netmsk=24\n"
    text = f"{{% for ip in ips %}}\n{statement}{{% else %}}\n{otherwise}{{% endfor %}}\n"
    write({"cluster.crm.j2": text.replace("vip", "vip{{ loop.index }}", 1)})
    assert stoppers(cli) == [("RES003", 4)]


@pytest.mark.parametrize("items", ["{200..256}", " ".join(map(str, range(200, 257)))])
def test_a_mistake_in_the_last_item_of_a_long_loop(cli, write, items):
    command = "pcs resource create vip$n IPaddr2 ip=192.0.2.$n cidr_netmask=16"
    write({"setup.sh": f"{SH}for n in {items}; do\n  {command}\ndone\n"})
    assert stoppers(cli) == [("RES005", 3)]


def test_long_loops_that_configure_nothing_are_no_gap(cli, write):
    scan = "for a in {1..254}; do for b in {1..254}; do ping 10.0.$a.$b; done; done\n"
    retry = f"for n in {{1..9000}}; do echo try $n; {CREATE.strip()} && break; done\n"
    write({"setup.sh": SH + scan + retry})
    assert stoppers(cli) == []


def test_a_mistake_after_many_equal_items_of_a_task(cli, write):
    items = "".join(f"  - {{host: n{n}, ip: 192.0.2.{9 if n < 40 else 900}}}\n" for n in range(41))
    command = "pcs resource create vip IPaddr2 ip={{ item.ip }}"
    write({"site.yml": f"- command: {command}\n  loop:\n{items}"})
    assert "RES005" in dict(stoppers(cli))


def test_a_long_script_with_a_wrong_port(cli, write):
    write({"install.sh": f"{SH}ufw allow 5404, 5405\n" + "# a long installer\n" * 15_000})
    assert stoppers(cli) == [("FW004", 2)]


def test_a_playbook_in_utf_16(cli):
    assert ("RES003", 3) in stoppers(cli, FIXTURES / "playbook-in-utf-16")


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("name", ["setup.sh", "setup", "cluster.crm.j2"])
def test_a_search_reads_wide_encodings(cli, tmp_path, name, encoding):
    template = "primitive vip IPaddr2 params ip={{ ip }} cidr_netmsk=24\n"
    text = template if name.endswith(".j2") else SH + MISSPELT
    (tmp_path / name).write_bytes(text.encode(encoding))
    assert "RES003" in dict(stoppers(cli))


def test_fix_keeps_latin_1_bytes(cli, tmp_path):
    data = b"# Gr\xfc\xdfe\n" + GOOD.replace("secauth", "tokn: 3000\n    secauth").encode()
    (tmp_path / "corosync.conf").write_bytes(data)
    assert cli("check . --fix --unsafe-fixes").code == 0
    assert (tmp_path / "corosync.conf").read_bytes() == data.replace(b"tokn", b"token")


def test_a_salt_state_with_too_many_branches_is_refused(cli, write, monkeypatch):
    monkeypatch.setattr(branches, "_MAX_READINGS", 10)
    state = "{{% if site == 's{}' %}}\nweb:\n  cmd.run:\n    - name: uptime\n{{% endif %}}\n"
    write({"web.sls": "".join(map(state.format, range(20)))})
    done = cli("check web.sls")
    assert (done.code, "its branches need more than 10" in done.out) == (3, True)
