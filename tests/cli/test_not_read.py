"""A file that configures a cluster is read, or listed with the real reason. The list stops no commit."""

import json

import pytest

from hadoctor.collect.inputs import classify

SH = "#!/bin/bash\n"
PCS = "pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.9 cidr_netmsk=24"
CRM = "crm configure primitive vip ocf:heartbeat:IPaddr2 params ip=192.0.2.9"
SOUND = "pcs property set maintenance-mode=false\n"
PLAY = "- hosts: all\n  tasks:\n"
KIB = "# " + "x" * 1021 + "\n"
OTHER_KIND = "commands in this kind of file"
CONF = (
    "totem {\n  version: 2\n  cluster_name: web\n}\nquorum {\n  provider: corosync_votequorum\n}\n"
    "nodelist {\n  node {\n    name: n1\n    nodeid: 1\n    ring0_addr: 10.0.0.1\n  }\n}\n"
)
WRITE_CONF = f"cat > /etc/corosync/corosync.conf <<EOF\n{CONF}EOF\n"
COPY_CONF = f"FROM debian\nCOPY <<EOF /etc/corosync/corosync.conf\n{CONF}EOF\n"
CONF_PATH = "/etc/corosync/corosync.conf"
EDITS = "edits of corosync.conf"
CONF_INSIDE = "a corosync.conf inside a file of another language"

READ = {
    "node.ks": f"lang en_US\n%post\n{WRITE_CONF.replace('version: 2', 'version: 9')}%end\n",
    "corosync.conf": COPY_CONF,
    "node1.conf": COPY_CONF,
    "node1": f"<<<<<<< HEAD\n{CONF}",
    "run.sh": f"{SH}. ./common.sh\nrun {PCS}\n",
    "runas.sh": f"{SH}runas root {PCS}\n",
    "try.sh": f"{SH}try {PCS}\n",
    "sudo.sh": f"{SH}$SUDO {PCS}\n",
    "variable.sh": f'{SH}command="{PCS}"\n$command\n',
    "function.sh": f'{SH}pcs_f() {{ pcs -f cib "$@"; }}\npcs_f {PCS[4:]}\n',
    "loop.yml": f'{PLAY}  - command: "{{{{ item }}}}"\n    loop:\n    - {PCS}\n',
    "long": f"{SH}{KIB * 70}{PCS}\n",
    "op.j2": "primitive a_{{ site }} systemd:shop\n" + "    op start timeout=9s\n" * 3,
    "short.j2": "primitive {{ a }} IPaddr2\n  params ip={{ b }}\n  meta a=b\n  op monitor interval=9\n",
    "pairs.erb": "primitive a IPaddr2 params\n  ip=<%= @a %>\n  cidr_netmask=24\n  nic=eth0\n",
}
LISTED = {
    "must.sh": (f"{SH}must {PCS}\n", "pcs commands behind the unknown helper 'must'"),
    "logged.sh": (f"{SH}if log_and_run {PCS}; then :; fi\n", "'log_and_run'"),
    "quoted.sh": (f'{SH}remote n1 "{PCS}"\n', "'remote'"),
    "variable.sh": (f"{SH}must $PCS {PCS[4:]}\n", "'must'"),
    "crm.sh": (f"{SH}on_node a {CRM}\n", "crm commands behind the unknown helper 'on_node'"),
    "template.sh.j2": (f"{SH}must {PCS} nic={{{{ nic }}}}\n", "'must'"),
    "tasks.yml": (f"{PLAY}  - shell: must {PCS}\n", "'must'"),
    "guide.md": (f"```sh\nmust {PCS}\n```\n", "'must'"),
    "replace.sh": (f"{SH}cibadmin --replace --xml-file new.xml\n", "cibadmin commands"),
    "load.sh": (f"{SH}crm configure load update /tmp/web\n", "from another file"),
    "Makefile": (f"cluster:\n\t@{PCS}\n", OTHER_KIND),
    "Dockerfile": (f"FROM debian\nRUN {PCS}\n", OTHER_KIND),
    "user-data.yml": (f"#cloud-config\nruncmd:\n  - {PCS}\n", OTHER_KIND),
    "tool.py": ('subprocess.run(["pcs", "property", "set", "a=b"])\n', OTHER_KIND),
    "helper.py": ('pcs(\n    "resource", "create", "db", "systemd:db")\n', OTHER_KIND),
    "string.py": (f'run_pcs(node, f"{PCS[4:]}")\n', OTHER_KIND),
    "list.py": ('self.crm(["configure", "primitive", "db", "systemd:db"])\n', OTHER_KIND),
    "conf.py": (f'CONF = """{CONF}"""\n', CONF_INSIDE),
    "web/Dockerfile": (COPY_CONF, CONF_INSIDE),
    "Dockerfile.j2": (COPY_CONF.replace("debian", "{{ base }}"), CONF_INSIDE),
    "Containerfile": (f"FROM debian\nRUN {WRITE_CONF}", CONF_INSIDE),
    "corosync.conf.mk": (f"define CONF\n{CONF}endef\n", CONF_INSIDE),
    "user-data": (f"write_files:\n- path: /etc/a\n  content: |\n{CONF}", CONF_INSIDE),
    "Vagrantfile": (f"$text = <<-EOF\n{CRM[14:]}\nEOF\n", "crm text inside a file"),
    "crm.Dockerfile": (f"FROM debian\nRUN {CRM}\n", OTHER_KIND),
    "main.tf": (f'inline = [\n  "sudo {PCS}",\n]\n', OTHER_KIND),
    "token.sh": (f"{SH}sed -i 's/token: 3000/token: 9000/' {CONF_PATH}\n", EDITS),
    "perl.sh": (f'{SH}sudo perl -pi -e "s/a/b/" \\\n  "{CONF_PATH}"\n', EDITS),
    "append.sh": (f'{SH}echo "quorum {{ two_node: 1 }}" >> {CONF_PATH}\n', EDITS),
    "corosync-token.yml": (
        f"{PLAY}  - ansible.builtin.lineinfile:\n      line: 'token: 1'\n      path: {CONF_PATH}\n",
        EDITS,
    ),
    "replace.yml": (f"{PLAY}  - replace: dest={CONF_PATH} regexp=a replace=b\n", EDITS),
    "key.yml": (f"{PLAY}  - command: corosync-keygen\n", "corosync-keygen commands"),
    "init.sh": (f"{SH}/usr/sbin/ha-cluster-init -y -i eth1\n", "ha-cluster-init commands"),
    "key/Dockerfile": ("FROM debian\nRUN corosync-keygen\n", "corosync-keygen commands"),
    "proxmox.sh": (f"{SH}pvecm create web\n", "pvecm commands"),
    "guide.xml": (
        f"<chapter><screen>&prompt.root;<command>{PCS}</command></screen></chapter>",
        "DocBook",
    ),
    "long.xml": (f"<sect1><para>{KIB * 70}</para><screen>{CRM}</screen></sect1>", "DocBook"),
    "own.yml": (f"{PLAY}  - pcs_resource: {{command: create, id: a}}\n", "pcs_resource tasks"),
    "ports.md": (f"{KIB * 1025}```sh\nufw allow 5404, 5405\n```\n", "1 MiB"),
}
UNRELATED = {
    "status.sh": f"{SH}must pcs status\nmust pcs constraint location show\ncibadmin -Q\n",
    "echo.sh": f'{SH}echo "run:\n  {PCS}"\n# {PCS}\nlog_info {PCS}\ncat <<EOF\n{PCS}\nEOF\n',
    "hint.sh": f'{SH}echo "next: {CRM}"\n',
    "dry.sh": f'{SH}run() {{ echo "$@"; }}\nrun pcs status\n',
    "status.py": f'# {PCS}\nsubprocess.run(["pcs", "status"])\nprint("run {PCS}")\n',
    "query.py": 'pcs("status")\nrun_pcs("constraint location show")\n',
    "tests/test_tool.py": f'run("{PCS}")\n',
    "prose.md": f"Use `{PCS}`, or\ntry {PCS}\n",
    "status.xml": "<chapter><screen>pcs status</screen></chapter>",
    "notes.txt": f"run {PCS}\n",
    "look.sh": f"{SH}sed -n /token/p {CONF_PATH} >> out\npvecm status\n# sed -i s/a/b/ {CONF_PATH}\n",
    "backup.sh": f"{SH}sed -i /key/d {CONF_PATH}.bak\necho 'now run corosync-keygen'\n",
    "hosts.yml": f"{PLAY}  - lineinfile:\n      path: /etc/hosts\n  - stat:\n      path: {CONF_PATH}\n",
    "packages.yml": f"{PLAY}  - package:\n      name: [corosync, ha-cluster-bootstrap]\n",
    "corosync.spec": "%files\n%{_sbindir}/corosync-keygen\n",
    "key.md": "```sh\ncorosync-keygen\n```\n",
    "web.sh": f"{SH}ufw allow 80/tcp\n{KIB * 1025}# build 5405\n",
}


@pytest.mark.parametrize("name", READ)
def test_a_file_that_is_read(cli, write, name):
    write({name: READ[name]})
    done = cli(f"check --pre-commit {name}")
    assert done.code == 1
    assert "not read" not in done.out
    assert "not checked: line" not in done.out


@pytest.mark.parametrize("name", LISTED)
def test_a_file_that_is_listed(cli, write, name):
    text, reason = LISTED[name]
    write({name: text})
    done = cli(f"check --pre-commit --format json {name}")
    (unread,) = json.loads(done.out)["unread"]
    assert (done.code, unread["path"]) == (0, name)
    assert reason in unread["why"]


@pytest.mark.parametrize("name", UNRELATED)
def test_a_file_that_configures_nothing_is_not_listed(cli, write, name):
    write({name: UNRELATED[name]})
    done = cli(f"check --pre-commit {name}")
    assert (done.code, done.out.strip()) == (0, "nothing was checked")


@pytest.mark.parametrize("name", ["must.sh", "tool.py", "ports.md"])
def test_a_named_file_is_refused_with_the_same_reason(cli, write, name):
    text, reason = LISTED[name]
    write({name: text})
    done = cli(f"check {name}")
    assert done.code == 3
    assert reason in done.out


def test_a_script_that_is_read_in_part_names_the_other_lines(cli, write):
    write({"setup.sh": f"{SH}{SOUND}must {PCS}\n"})
    done = cli("check --pre-commit setup.sh")
    assert done.code == 0
    assert "not checked: line 3 (pcs commands behind the unknown helper 'must')" in done.out
    assert "no problems found" not in done.out


def test_of_much_source_code_only_the_likely_files_are_opened(cli, write, monkeypatch):
    monkeypatch.setattr(classify, "_MAX_PROGRAMS", 1)
    write(dict.fromkeys(("app/view.py", "deploy/nodes.py"), LISTED["tool.py"][0]))
    out = cli("check .").out
    assert "deploy/nodes.py" in out
    assert "view.py" not in out


def test_a_script_that_creates_the_key_and_sets_its_mode_is_read(cli, write):
    write({"key.sh": f"{SH}corosync-keygen\nchmod 644 /etc/corosync/authkey\n"})
    done = cli("check --pre-commit key.sh")
    assert done.code == 1
    assert "not read" not in done.out


@pytest.mark.parametrize("name", ["web/Dockerfile", "Containerfile", "Vagrantfile"])
def test_the_lines_of_another_language_are_no_errors_in_a_named_file(cli, write, name):
    text, reason = LISTED[name]
    write({name: text})
    done = cli(f"check {name}")
    assert done.code == 3
    assert reason in done.out + done.err
