"""The hooks, run by pre-commit itself in a scratch repository."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.daemon.fixtures import CORPUS
from tests.packages.built import origin
from tests.rules.fleets import conf

__all__ = ["origin"]
from tests.docs.pages import tokens

pytestmark = pytest.mark.real

ROOT = Path(__file__).parents[2]
PRE_COMMIT = (sys.executable, "-m", "pre_commit")
INSTALLED, FROM_REPOSITORY = (
    next(token.content for token in tokens(page) if token.info == "yaml")
    for page in ("docs/check.md", "docs/ci.md")
)
CLUSTERS = ("db", "mail", "web")
CRM = """\
node 1: {0}1
node 2: {0}2
node 3: {0}3
primitive fence stonith:fence_xvm params pcmk_host_list="{0}1 {0}2 {0}3" op monitor interval=60s
property stonith-enabled=true
"""
OTHER_FILES = {
    "roles/ha/templates/corosync.conf.j2": "totem {\n    cluster_name: {{ name }}\n}\n",
    "salt/corosync.conf": "totem {\n    cluster_name: {{ pillar.name }}\n}\n",
    "salt/resources.crm": "primitive vip IPaddr2 params ip={{ pillar.vip }}\n",
    "tests/corosync.conf": 'check "unit is up" systemctl is-active corosync\n',
    "tests/corosync.conf.sh": "#!/bin/sh\ngrep -q totem /etc/corosync/corosync.conf\n",
    "README.md": "Our clusters\n",
}


def run(*command: str, cwd: Path, code: int = 0) -> str:
    env = {
        k: v for k, v in os.environ.items() if not k.startswith(("GIT_", "PYTHONDONTWRITEBYTECODE"))
    }
    env |= {"PRE_COMMIT_HOME": str(cwd / ".git" / "cache"), "HOME": str(cwd)}
    env["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{env['PATH']}"
    done = subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True, timeout=600)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def git(*command: str, cwd: Path, code: int = 0) -> str:
    identity = ("-c", "user.name=x", "-c", "user.email=x@example.org")
    return run("git", *identity, *command, cwd=cwd, code=code)


def repository(folder: Path, configuration: str) -> None:
    """Three correct clusters and files that only look like configurations, committed with the hook."""
    files = {".pre-commit-config.yaml": configuration, **OTHER_FILES}
    for net, name in enumerate(CLUSTERS):
        addresses = (f"10.0.{net}.{host}" for host in (1, 2, 3))
        encrypted = "crypto_cipher: aes256\n    crypto_hash: sha256"
        files[f"{name}/corosync.conf"] = conf(name, *addresses, totem=encrypted)
        files[f"{name}/cluster.crm"] = CRM.format(name)
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    git("init", "--quiet", cwd=folder)
    run(*PRE_COMMIT, "install", cwd=folder)
    git("add", "--all", cwd=folder)
    assert "Passed" in git("commit", "--message", "x", cwd=folder)


def change(file: Path, old: str, new: str) -> None:
    file.write_text(file.read_text().replace(old, new))


def findings(output: str) -> set[tuple[str, ...]]:
    return set(re.findall(r"(?m)^(?:\./)?(\S+:\d+):\d+: (?:blocking )?\w+ ([A-Z]+\d+)", output))


def test_every_commit_checks_all_clusters(tmp_path: Path) -> None:
    repository(tmp_path, INSTALLED)
    for name in CLUSTERS:
        # Only the unchanged cluster.crm shows that this is a mistake.
        change(tmp_path / name / "corosync.conf", f"name: {name}3", f"name: {name}4")
    report = run("hadoctor", "check", "--full", ".", cwd=tmp_path, code=1)
    counted, _, others = report.partition("advice:")
    assert {place.partition("/")[0] for place, _ in findings(others)} == {"roles", "salt"}
    assert {place.partition("/")[0] for place, _ in findings(counted)} == set(CLUSTERS)
    expected = findings(report)
    git("commit", "--all", "--no-verify", "--message", "x", cwd=tmp_path)
    change(tmp_path / ".pre-commit-config.yaml", "--pre-commit", "--pre-commit --full")
    git("commit", "--all", "--no-verify", "--message", "x", cwd=tmp_path)
    (tmp_path / "untracked.crm").write_text("primitive\n")
    for name in ("README.md", "db/cluster.crm", "web/corosync.conf"):
        (tmp_path / name).write_text((tmp_path / name).read_text() + "# reviewed\n")
        assert findings(git("commit", "--message", "x", name, cwd=tmp_path, code=1)) == expected


def test_scripts_fail_a_commit_only_with_mistakes(tmp_path: Path) -> None:
    def commit(code: int) -> str:
        git("add", "--all", cwd=tmp_path)
        return git("commit", "--message", "x", cwd=tmp_path, code=code)

    (tmp_path / ".pre-commit-config.yaml").write_text(INSTALLED)
    run("hadoctor", "check", "--pre-commit", cwd=tmp_path, code=3)  # not a repository
    git("init", "--quiet", cwd=tmp_path)
    run(*PRE_COMMIT, "install", cwd=tmp_path)
    assert "nothing was checked" in commit(0)
    script = tmp_path / "setup.sh"
    script.write_text("#!/bin/sh\npcs resource create a IPaddr2 ip=::2 meta is-managed=false\n")
    assert "warning" in commit(0)
    change(script, "IPaddr2", "ocf:heartbeat:IPadr2")
    assert ("setup.sh:2", "RES001") in findings(commit(1))


def test_hooks_from_the_repository(origin: Path, tmp_path: Path) -> None:
    configuration = FROM_REPOSITORY.replace("/path/to/hadoctor", str(origin))
    repository(tmp_path, configuration)
    for name in ("db/cluster.crm", "web/corosync.conf"):
        change(tmp_path / name, "\n", "\n\n")
    git("commit", "--all", "--message", "halves of two clusters", cwd=tmp_path)

    broken = (CORPUS / "bad-quoted-number.conf").read_bytes()
    old, new = tmp_path / "db" / "corosync.conf", tmp_path / "web" / "corosync.conf"
    old.write_bytes(broken)
    git("commit", "--all", "--no-verify", "--message", "x", cwd=tmp_path)
    new.write_bytes(broken)
    output = git("commit", "--all", "--message", "x", cwd=tmp_path, code=1)
    assert "db/corosync.conf:2:14: blocking error COR006" in output
    assert b"version: 2\n" in new.read_bytes()
    assert old.read_bytes() == broken

    (tmp_path / "README.md").write_text("```\npcs resource create a IPaddr2 ip=::2 nicc=a\n```\n")
    change(tmp_path / ".pre-commit-config.yaml", "id: hadoctor\n", "id: hadoctor-all\n")
    git("commit", "--all", "--no-verify", "--message", "x", cwd=tmp_path)
    assert "'nicc'" in run(*PRE_COMMIT, "run", "hadoctor-all", cwd=tmp_path, code=1)

    run(*PRE_COMMIT, "autoupdate", cwd=tmp_path)
    pinned = git("rev-parse", "HEAD", cwd=origin).strip()
    assert f"rev: {pinned}" in (tmp_path / ".pre-commit-config.yaml").read_text()
