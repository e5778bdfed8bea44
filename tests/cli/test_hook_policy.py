"""A mistake fails the hook in any file, and advice only in a corosync.conf, crm file or CIB."""

import json
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import hadoctor
from hadoctor.collect.inputs import folder_search
from tests.cli.test_counting import GOOD, check
from tests.cli.test_doubts import guide
from tests.generated import rounds

SETUP = """\
pcs cluster setup mail --start m1 m2 m3
pcs stonith create pdu fence_apc ip=192.0.2.5 username=a password_script=/bin/pw pcmk_host_list=m1,m2,m3
pcs property set stonith-enabled=true
"""
RESOURCES = """\
pcs resource create mail-ip1 ocf:heartbeat:IPaddr2 ip=192.0.2.20 cidr_netmask=24
pcs resource create smtp systemd:postfix
pcs constraint colocation add smtp with mail-ip1
pcs constraint order mail-ip1 then smtp
"""
SMTP_WITHOUT_ORDER = "\n".join(RESOURCES.splitlines()[1:3])
WHOLE = f"#!/bin/sh\n{SETUP}{RESOURCES}"
MISSPELT = "pcs constraint order mial-ip1 then smtp\n"
SIBLING = "pcs constraint order mail-ip2 then smtp\n"
REVERSED = "pcs constraint order smtp then mail-ip1\n"
ADDRESS = "pcs resource create one ocf:heartbeat:IPaddr2 ip=192.0.2.30"
SAME_ADDRESS = ADDRESS.replace("one", "two")
NO_MONITOR = "primitive addr ocf:example:floating params address=192.0.2.20\n"
CRM_COMMAND = f"sudo crm configure {NO_MONITOR}"
TWO_IN_ONE = """\
- name: fence device
  command: |
    pcs stonith create disk fence_sbd devices=/dev/disk/by-id/wwn-0x5001 op monitor interval=60s
    pcs property set stonith-enabled=true
"""
CLONE_AND_GROUP = "pcs resource create a ocf:heartbeat:Dummy clone clone-max=2 --group g"
DRBD = """\
pcs resource create data ocf:linbit:drbd drbd_resource=r0
pcs resource promotable data promoted-max=1 clone-max=2
"""
UNFENCED = f"#!/bin/sh\npcs cluster setup mail m1 m2\n{RESOURCES}"
BANNED = "pcs constraint location smtp avoids m1 m2\n"
ON_PRIMITIVE = """\
pcs resource create lock ocf:heartbeat:Dummy clone
pcs resource create disk ocf:heartbeat:Dummy clone
pcs constraint order lock-clone then disk
"""
NOT_PROMOTABLE = """\
pcs resource create data ocf:linbit:drbd drbd_resource=r0
pcs resource create app ocf:heartbeat:Dummy
pcs constraint colocation add app with data INFINITY with-rsc-role=Master
"""
MS_WITH_PARAMS = """\
#!/bin/sh
crm configure <<EOF
primitive db ocf:pacemaker:Stateful
ms ms-db db params master-max=1 notify=true
{}
commit
EOF
"""
FENCING_OFF = "pcs property set stonith-enabled=false\n"
FENCING_ON = FENCING_OFF.replace("false", "true")


@pytest.fixture(autouse=True, scope="module")
def _every_file_is_tracked():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(folder_search, "tracked_files", folder_search.walk)
        yield


def playbook(commands):
    return "".join(f"- command: {line}\n" for line in commands.splitlines())


def run(folder, *arguments):
    """Returns the exit code, and all findings with whether each affects it."""
    done = check(folder, *arguments, "--format=json")
    report = json.loads(done.stdout)
    others = report.get("uncounted", {}).get("findings", ())
    return done.returncode, report["findings"], others


def stoppers(folder, *arguments):
    code, findings, _ = run(folder, "--pre-commit", *arguments)
    codes = {finding["code"] for finding in findings if finding["severity"] != "info"}
    assert code == bool(codes)
    return codes


@pytest.mark.parametrize(
    ("files", "code"),
    [
        ({"setup.sh": WHOLE + MISSPELT}, "CON001"),
        ({"setup.sh": WHOLE + SIBLING}, "CON001"),
        ({"setup.sh": WHOLE + SIBLING, "other/setup.sh": WHOLE}, "CON001"),
        ({"setup.sh": WHOLE + REVERSED, "README.md": guide(RESOURCES)}, "CON005"),
        ({"add.sh": RESOURCES + REVERSED}, "CON005"),
        ({"site.yml": playbook(RESOURCES + REVERSED)}, "CON005"),
        ({"site.yml": playbook(ADDRESS) + playbook(SAME_ADDRESS)}, "RES011"),
        ({"site.yml": playbook(RESOURCES + MISSPELT)}, "CON001"),
        ({"README.md": guide(RESOURCES, MISSPELT)}, "CON001"),
        ({"README.md": guide(CLONE_AND_GROUP)}, "PCM270"),
        ({"tasks/fencing.yml": TWO_IN_ONE}, "PCM270"),
        ({"a/drbd.yml": playbook(DRBD), "b/mail.yml": playbook(RESOURCES)}, "RES026"),
        ({"corosync.conf.j2": GOOD.replace("secauth: on", "tokn: {{ token }}")}, "COR005"),
        ({"notes.txt": "crm configure primitive ip IPaddr2 params ip=192.0.2.900\n"}, "RES005"),
        ({"add.sh": f"{CRM_COMMAND}crm configure location l adr 100: a\n"}, "CON001"),
        (
            {
                "README.md": guide(
                    f"{ADDRESS} \\\n  nic=eth0\n  op monitor interval=10 \\\n  --group g"
                )
            },
            "PCM270",
        ),
        ({"a.yml": playbook(ON_PRIMITIVE), "b.yml": playbook(ON_PRIMITIVE)}, "CON008"),
        ({"README.md": guide(NOT_PROMOTABLE)}, "CON013"),
        ({"setup.sh": UNFENCED + BANNED}, "CON004"),
        ({"setup.sh": UNFENCED + SIBLING}, "CON001"),
        ({"a.sh": RESOURCES, "b.sh": f"#!/bin/sh\n{MISSPELT}"}, "CON001"),
        (
            {
                "a.sh": RESOURCES,
                "b.yml": playbook(MISSPELT + "pcs resource meta smtp priority={{ rank }}"),
            },
            "CON001",
        ),
        (
            {"add.sh": (RESOURCES.replace("smtp", "relay") + REVERSED.replace("smtp", "rekay"))},
            "CON001",
        ),
        ({"add.sh": MS_WITH_PARAMS.format("")}, "RES012"),
        ({"add.sh": f"#!/bin/sh\non_node m1 {CLONE_AND_GROUP}\n"}, "PCM270"),
        ({"add.sh": f"#!/bin/sh\n{ADDRESS}\n  nic=eth0 cidr_netmask=24\n"}, "PCM270"),
        ({"cluster.crm": NO_MONITOR}, "OPS001"),
        ({"dump.txt": f"node 1: a\n{NO_MONITOR}property stonith-enabled=false\n"}, "OPS001"),
    ],
)
def test_what_stops_a_commit(files, code, write):
    assert code in stoppers(write(files))


@pytest.mark.parametrize(
    "files",
    [
        {"setup.sh": WHOLE},
        {"setup.sh": UNFENCED},
        {"setup.sh": UNFENCED + SIBLING, "ip.sh": RESOURCES.replace("ip1", "ip2")},
        {"a.sh": RESOURCES, "b.sh": f"#!/bin/sh\n{SIBLING}"},
        {"add.sh": RESOURCES.replace("smtp", "relaya") + REVERSED.replace("smtp", "relayb")},
        {"README.md": guide(NOT_PROMOTABLE), "more.md": guide("pcs resource promotable data\n")},
        {"add.sh": MS_WITH_PARAMS.format("property default-resource-stickiness=100")},
        {"corosync.conf": "...\nquorum {\n    provider: corosync_votequorum\n}\n"},
        {"add.sh": f"#!/bin/sh\n{RESOURCES}log_info {CLONE_AND_GROUP}\n"},
        {"setup.sh": f"{WHOLE}pcs property set stonith-enabled=false\n"},
        {"add.sh": RESOURCES + SIBLING},
        {"setup.sh": WHOLE + SIBLING, "more/ip.yml": playbook(RESOURCES.replace("ip1", "ip2"))},
        {"add.sh": RESOURCES + MISSPELT, "more/ip.sh": RESOURCES.replace("mail", "mial")},
        {"a/drbd.yml": playbook(DRBD), "b/x.sh": "pcs resource meta data-clone notify=true\n"},
        {"README.md": guide(RESOURCES, REVERSED)},
        {"README.md": guide("pcs resource create resource_id type [option=value] clone --group g")},
        {"README.md": guide("pcs resource create fs ocf:heartbeat:Filesystem fstype=xfs")},
        {"add.sh": "pcs property set default-resource-stickiness=100\n"},
        {"corosync.conf": GOOD.replace("secauth: on", "token: {{ token }}")},
        {"notes.txt": CRM_COMMAND},
        {"add.sh": f"{CRM_COMMAND}crm configure location l addr2 100: a\n"},
        {"notes.txt": f"{RESOURCES}pcs resource create\n"},
        {"add.sh": f"{RESOURCES}pcs resource delete smtp\n{SMTP_WITHOUT_ORDER}\n{REVERSED}"},
        {
            "site.yml": playbook(ADDRESS)
            + "  when: a\n"
            + playbook(SAME_ADDRESS)
            + "  when: not a\n"
        },
        {"add.sh": f"#!/bin/sh\n{CRM_COMMAND}"},
    ],
)
def test_what_does_not_stop_a_commit(files, write):
    assert stoppers(write(files)) == set()


@pytest.mark.parametrize(
    ("first", "second", "are_branches"),
    [
        ("a.rc != 0", "b.rc != 0", False),
        ("a.rc != 0", "a.rc != 0", False),
        ("a | bool", "b | bool", False),
        ("a", "[a, b is failed]", False),
        ("\"'one' not in out.stdout\"", "\"'two' not in out.stdout\"", False),
        ("a.rc == 0", "a.rc != 0", True),
        ("cloud == 'aws' and a.rc != 0", "[b.rc != 0, cloud == 'gcp']", True),
        ("release | int < 8", "release | int >= 8", True),
        ("a is defined", "a is undefined", True),
        ("ansible_os_family == 'Debian'", "ansible_distribution == 'Rocky'", True),
        ("a", "false", True),
    ],
)
def test_tasks_are_alternatives_as_branches_of_one_condition(first, second, are_branches, write):
    text = f"{playbook(ADDRESS)}  when: {first}\n{playbook(SAME_ADDRESS)}  when: {second}\n"
    assert stoppers(write({"site.yml": text})) == (set() if are_branches else {"RES011"})


@pytest.mark.parametrize(
    ("name", "form", "are_branches"),
    [
        ("a.sh", "if ! pcs resource config {0}; then\n  {1}\nfi\n", False),
        ("a.sh", "if pcs resource config {0}; then :\nelse\n  {1}\nfi\n", False),
        ("a.sh", 'if [ "$SITE" = {0} ]; then\n{1}\nfi\n', True),
        ("a.sh", "case $1 in\n{0})\n  {1};;\nesac\n", True),
        ("a.yml", "- hosts: {0}\n  tasks:\n  - command: {1}\n", True),
        ("a.yml", "- hosts: all\n  tasks:\n  - command: {1}\n", False),
        ("a.sls", "{0}:\n  cmd.run:\n  - name: {1}\n  - unless: pcs resource config {0}\n", False),
        ("a.sls", "{0}:\n  cmd.run:\n  - name: {1}\n  - onlyif: test -e /{0}\n", True),
    ],
)
def test_branches_in_other_notations(name, form, are_branches, write):
    text = form.format("one", ADDRESS) + form.format("two", SAME_ADDRESS)
    assert stoppers(write({name: text})) == (set() if are_branches else {"RES011"})


def test_a_guarded_task_may_replace_what_it_deletes(write):
    commands = ADDRESS, "pcs resource delete one", SAME_ADDRESS
    text = "".join(f"{playbook(command)}  when: is_first\n" for command in commands)
    assert "RES011" not in check(write({"site.yml": text}), "site.yml").stdout


def test_another_definition_of_an_id_may_be_the_one_that_runs(write):
    plain, *others = NOT_PROMOTABLE.splitlines()
    commands = enumerate((plain, f"{plain} promotable notify=true", *others))
    text = "".join(f"{playbook(command)}  when: step{number}\n" for number, command in commands)
    assert stoppers(write({"site.yml": text})) == set()


@pytest.mark.parametrize(
    "task", ["", "- include_role: {name: ip}", "- command: /opt/ip.sh", "- pacemaker_ip: {id: x}"]
)
def test_a_playbook_is_whole_unless_it_runs_something_unknown(task, write):
    text = f"{playbook(SETUP + RESOURCES)}{task}\n{playbook(SIBLING)}"
    assert stoppers(write({"site.yml": text})) == (set() if task else {"CON001"})


@pytest.mark.parametrize("between", ["", "  ignore_errors: true", "- include_tasks: reset.yml"])
def test_a_task_that_certainly_runs_twice(between, write):
    text = f"{playbook(ADDRESS)}{between}\n{playbook(ADDRESS)}"
    assert bool(stoppers(write({"site.yml": text}))) == (not between)


PROBE = "- command: pcs resource config one\n  failed_when: false\n  register: exists\n"


@pytest.mark.parametrize(
    ("between", "second_guard", "run_together"),
    [
        ("", "exists.rc != 0", True),
        (PROBE.replace("exists", "other"), "exists.rc != 0", True),
        ("# tags: later", "exists.rc != 0", True),
        ("", "other.rc != 0", False),
        (PROBE, "exists.rc != 0", False),
        ("  register: exists", "exists.rc != 0", False),
        ("- stat: path=/done\n  register: exists", "exists.rc != 0", False),
        ("- set_fact: {exists: {rc: 0}}", "exists.rc != 0", False),
        ("- command: pcs resource delete one\n  when: reset", "exists.rc != 0", False),
        ("- command: '{{ reset }}'", "exists.rc != 0", False),
        ("  tags: first", "exists.rc != 0", False),
        ("  loop: '{{ sites }}'", "exists.rc != 0", False),
        ("  args: {creates: /done}", "exists.rc != 0", False),
    ],
)
def test_tasks_with_one_guard_run_together(between, second_guard, run_together, write):
    task = playbook(ADDRESS)
    text = f"{PROBE}{task}  when: exists.rc != 0\n{between}\n{task}  when: {second_guard}\n"
    assert stoppers(write({"site.yml": text})) == ({"PCM273"} if run_together else set())


@pytest.mark.parametrize(
    ("command", "key", "codes"),
    [
        (ADDRESS, "when: is_new", {"PCM273"}),
        (CRM_COMMAND.strip(), "when: is_new", {"PCM011"}),
        (f"{CRM_COMMAND.strip()} || true", "when: is_new", set()),
        (f"{ADDRESS} creates=/done", "when: is_new", set()),
        (ADDRESS, "when: lookup('file', '/state')", set()),
        (ADDRESS, "when: false", set()),
        (ADDRESS, "ignore_errors: true", set()),
    ],
)
def test_a_repeat_in_a_block(command, key, codes, write):
    text = f"- {key}\n  block:\n" + f"  - shell: {command}\n" * 2
    assert stoppers(write({"site.yml": text})) == codes


@pytest.mark.parametrize("deleted", ["one", "other"])
def test_a_deletion_has_the_same_effect_in_a_script_and_a_playbook(deleted, write):
    commands = f"{ADDRESS}\npcs resource delete {deleted}\n{SAME_ADDRESS}\n"
    folder = write({"a.sh": commands, "a.yml": playbook(commands)})
    for name in ("a.sh", "a.yml"):
        assert ("RES011" in check(folder, name).stdout) == (deleted == "other"), name


@pytest.mark.parametrize(
    ("text", "may_define"),
    [
        ("NEW=mial-ip1\npcs resource create $NEW ocf:heartbeat:Dummy", True),
        ("pcs resource create \\\n  mial-ip1 ocf:heartbeat:Dummy", True),
        ("pcs resource create app ocf:heartbeat:Dummy --group mial-ip1", True),
        ("cibadmin -C -o resources -X '<group id=\"mial-ip1\"/>'", True),
        ("# never create mial-ip1", False),
    ],
)
def test_the_commands_of_another_script_may_define_a_name(text, may_define, write):
    files = {"a.sh": RESOURCES + MISSPELT, "b.sh": f"#!/bin/sh\n{ADDRESS}\n{text}\n"}
    assert stoppers(write(files)) == (set() if may_define else {"CON001"})


def test_only_a_command_proves_that_a_name_is_misspelt(write):
    tasks = f"{playbook(ADDRESS)}- service: name=mail-ip1\n"
    assert stoppers(write({"a.yml": tasks, "b.sh": f"#!/bin/sh\n{MISSPELT}"})) == set()


def test_words_in_the_name_of_a_task_do_not_make_a_playbook_partial(write):
    text = (
        f"- name: 'pacemaker: start'\n  service: name=pcsd\n{playbook(SETUP + RESOURCES + SIBLING)}"
    )
    assert stoppers(write({"site.yml": text})) == {"CON001"}


@pytest.mark.parametrize(
    "line",
    [
        "pcs constraint order = who starts first",
        "pcs resource create - makes a resource",
        "pcs constraint decides where it runs with score=100",
        "crm configure primitive = one resource",
    ],
)
def test_a_remark_about_a_command_does_not_stop_a_commit(line, write):
    assert stoppers(write({"README.md": guide(ADDRESS, line)})) == set()


def test_advice_stops_a_commit_on_request(write):
    folder = write({"add.sh": f"#!/bin/sh\n{CRM_COMMAND}"})
    assert stoppers(folder, "--count=all") == stoppers(folder, "--count=scripts") == {"OPS001"}
    assert stoppers(folder, "--count=documents") == set()
    assert check(folder, ".").returncode == 1


@pytest.mark.parametrize(
    ("text", "severity", "code"),
    [(CRM_COMMAND, 'OPS001 = "error"', 1), (WHOLE + SIBLING, 'CON001 = "warning"', 0)],
)
def test_a_chosen_severity_decides(text, severity, code, write, cli):
    write({"add.sh": text, "hadoctor.toml": f"[severity]\n{severity}\n"})
    assert cli("check --pre-commit")[0] == code


@pytest.mark.parametrize("mistake", [SIBLING, f"{ADDRESS}\n{SAME_ADDRESS}\n"])
def test_a_mistake_has_one_severity_in_every_kind_of_run(mistake, write, cli):
    write({"setup.sh": WHOLE + mistake})
    for where in ("setup.sh", ".", "--pre-commit"):
        assert cli(f"check {where} --fail-on=error")[0] == 1, where


def test_a_plain_search_fails_for_a_script_next_to_a_configuration(write):
    folder = write({"setup.sh": WHOLE + SIBLING, "db/corosync.conf": GOOD})
    assert (check(folder, ".").returncode, stoppers(folder)) == (1, {"CON001"})


def test_the_report_says_what_stops_the_commit(write):
    folder = write({"setup.sh": WHOLE + MISSPELT, "notes.txt": CRM_COMMAND})
    out = check(folder, "--pre-commit").stdout
    mistakes, _, advice = out.partition("advice:\n")
    assert ("error CON001" in mistakes, "OPS001" in advice) == (True, True), out
    assert out.endswith("1 mistake blocks the commit\n")


def test_the_report_has_one_total_and_heads_what_stops_the_commit(write):
    files = {"setup.sh": WHOLE + MISSPELT, "db/a.crm": NO_MONITOR, "README.md": guide(FENCING_OFF)}
    out = check(write(files), "--pre-commit").stdout
    parts = (
        *("mistakes that block the commit:", "CON001", "advice that blocks the commit:", "OPS001"),
        *("advice that does not block the commit:", "FEN001", "corosync settings (1)"),
    )
    assert sorted(parts, key=out.index) == list(parts)
    assert out.endswith("2 findings block the commit\n")
    assert "1 error" not in out


def test_advice_that_stops_the_commit_is_counted_as_a_finding(write):
    out = check(write({"a.crm": NO_MONITOR}), "--pre-commit").stdout
    assert out.endswith("1 finding blocks the commit\n")


def test_advice_with_one_reason_is_one_entry(write):
    command = "pcs resource create {} ocf:heartbeat:Dummy op stop interval=0 on-fail=ignore\n"
    folder = write({"a.sh": command.format("a") + command.format("b"), "c.sh": command.format("c")})
    out = check(folder, "--pre-commit", "-v").stdout
    assert (out.count("warning OPS013"), "also in: ./c.sh:1" in out) == (1, True), out
    assert check(folder, "--pre-commit", "--full").stdout.count("warning OPS013") == 2


@pytest.mark.parametrize(("name", "is_shown"), [("on.md", False), ("other/on.md", True)])
def test_fencing_that_another_guide_turns_on(name, is_shown, write):
    out = check(
        write({"off.md": guide(FENCING_OFF), name: guide(FENCING_ON)}), "--pre-commit"
    ).stdout
    assert ("FEN001" in out) is is_shown


def test_advice_for_pacemaker_2_does_not_fail_a_dump_of_pacemaker_1(write):
    dump = "primitive lvm ocf:heartbeat:clvm op monitor interval=30\nproperty dc-version={}\n"
    assert "RES018" not in stoppers(write({"old.crm": dump.format("1.1.18")}))
    assert "RES018" in stoppers(write({"old.crm": dump.format("1.1.18")}), "--target=pacemaker=2.1")
    assert "RES018" in stoppers(write({"old.crm": dump.format("2.1.5")}))


@pytest.mark.parametrize(
    ("name", "text", "options", "shown", "hidden"),
    [
        ("a.md", guide(ADDRESS.replace("ip=", "ipp=")), (), "RES003", "RES002"),
        (
            "a.sh",
            ON_PRIMITIVE,
            (),
            "pcs rejects the command without --force",
            "ignores the constraint",
        ),
        (
            "a.sh",
            f"{WHOLE}pcs property set no-quorum-policy=ignore\n",
            (),
            "will fence the",
            "halves",
        ),
        (
            "a.crm",
            "location l a 100: m1 \\\ncommit\n",
            (),
            "ends with a backslash",
            "expected a",
        ),
        (
            "a.sh",
            'pcs stonith create f fence_apc password="s3cr3t" \\\n  pcmk_host_list = "m1"\n',
            (),
            'pcmk_host_list = "m1"',
            "s3cr3t",
        ),
        ("a.sh", f"{ADDRESS} nic = eth0\n", (), "without blanks around '='", "***"),
        ("a.sh", RESOURCES, ("--verdict",), "it has no 'pcs cluster setup'", "will survive"),
        ("a.sh", UNFENCED, ("--verdict",), "nor turns fencing off", "never starts"),
    ],
)
def test_what_the_report_says(name, text, options, shown, hidden, write):
    out = " ".join(check(write({name: text}), name, *options).stdout.split())
    assert (shown in out, hidden in out) == (True, False), out


FURTHER_COMMANDS = (
    MISSPELT,
    SIBLING,
    REVERSED,
    DRBD,
    "pcs resource create fs ocf:heartbeat:Filesystem fstype=xfs\n",
    "pcs resource create ip ocf:heartbeat:IPaddr2 ip=192.0.2.21 cidr_netmaks=24\n",
    "pcs constraint location smtp prefers m1\n",
    "pcs property set no-quorum-policy=ignore\n",
    "pcs property set stonith-enabled=false\n",
)
WRAPPERS = {"setup.sh": "#!/bin/sh\n{}".format, "site.yml": playbook, "README.md": guide}


@pytest.mark.slow
@settings(max_examples=rounds(20), deadline=None)
@given(
    st.sampled_from(sorted(WRAPPERS)),
    st.lists(st.sampled_from(FURTHER_COMMANDS), max_size=2, unique=True),
)
def test_all_callers_agree(name, commands):
    def described(*lists):
        fields = "code", "line", "severity", "kind", "message"
        return sorted(tuple(map(item.get, fields)) for findings in lists for item in findings)

    def mistakes(*lists):
        return [finding for finding in described(*lists) if finding[3] == "mistake"]

    with TemporaryDirectory() as path:
        folder = Path(path)
        (folder / name).write_text(WRAPPERS[name](SETUP + RESOURCES + "".join(commands)))
        code, stopping, advice = run(folder, "--pre-commit")
        _, *searched = run(folder, ".")
        _, *named = run(folder, name)
        report = hadoctor.check(path)
    assert (code, described(stopping)) == (bool(stopping), mistakes(stopping, advice))
    assert described(stopping, advice) == described(*searched)
    assert described(*searched) == sorted(
        (item.code, item.finding.at.line, item.severity.word, item.kind.value, item.finding.message)
        for item in (*report.findings, *report.uncounted_findings)
    )
    assert mistakes(stopping) == mistakes(*named)
