"""The result of a task leaves a node only in the way that its entry says."""

import ast
from importlib import import_module
from inspect import isfunction
from pathlib import Path

import pytest

import hadoctor
from hadoctor.collect.probe.tasks.cib_backups import StoredCib
from hadoctor.collect.probe.tasks.mysql import MysqlAnswer
from hadoctor.collect.probe.tasks.old_logs import OldLogs, Scan
from hadoctor.collect.probe.tasks.recent_logs import LogExcerpt
from hadoctor.collect.probe.tasks.resolver import timed_resolve
from hadoctor.collect.probe.tasks.sandbox import ConfigTest
from hadoctor.collect.remote.agent.questions import Node
from hadoctor.collect.remote.agent.task_masking import MASKING_BY_TASK
from hadoctor.facts import Unknown
from hadoctor.facts.logs.failed_actions import ActionLog, LoggedLine
from hadoctor.facts.logs.records import Record
from hadoctor.util.masks import Masks

SECRET = "Medlar7Quince"
CIB = f'<cib><nvpair id="a" name="passwd" value="{SECRET}"/></cib>'.encode()
LINE = f"cannot use {SECRET} here"
LOGGED = (LoggedLine(LINE, "log", 0),)
EXCERPT = LogExcerpt((Record(0, LINE, "", "", 0, ""),), 0, False)
RESULTS_WITH_TEXT = {
    "diff_with_copy": (LINE,),
    "file_excerpts": {"/etc/a": LINE.encode()},
    "mysql_replica_status": MysqlAnswer({"Last_IO_Error": LINE}),
    "read_audit_log": EXCERPT,
    "read_failed_actions": (ActionLog("db", "start", 0, LOGGED, False, "", ""),),
    "read_journal": EXCERPT,
    "read_log_file": EXCERPT,
    "read_old_logs": OldLogs((Scan("log", 0, LINE.encode()),), (), (), False),
    "read_refusal": LOGGED,
    "read_replication_error": LOGGED,
    "run_config_test": ConfigTest(1, (LINE,), ()),
    "stored_cibs": (StoredCib("cib.xml", LINE.encode(), 0),),
}
MASKING_BY_NAME = {task.__name__: masking for task, masking in MASKING_BY_TASK.items()}


def tasks_in_use():
    """Yields the functions of `probe.tasks` that a module imports and does not call, but passes on."""
    for path in Path(hadoctor.__file__).parent.rglob("*.py"):
        text = path.read_text()
        if "probe.tasks." not in text or "on_node" not in text:
            continue
        nodes = list(ast.walk(ast.parse(text)))
        called = {node.func for node in nodes if isinstance(node, ast.Call)}
        passed = {node.id for node in nodes if isinstance(node, ast.Name) and node not in called}
        for node in nodes:
            if isinstance(node, ast.ImportFrom) and ".probe.tasks." in node.module:
                names = (alias.name for alias in node.names if alias.name in passed)
                values = (getattr(import_module(node.module), name) for name in names)
                yield from (value for value in values if is_task(value))


def is_task(value):
    return isfunction(value) and value.__code__.co_varnames[0].strip("_") in ("world", "system")


def test_each_task_in_use_has_an_entry():
    assert {task.__name__ for task in tasks_in_use()} == set(MASKING_BY_NAME)


def test_a_task_without_an_entry_is_refused(monkeypatch):
    monkeypatch.delitem(MASKING_BY_TASK, timed_resolve)
    with pytest.raises(LookupError, match="timed_resolve does not say how"):
        Node().task("timed_resolve", ["127.0.0.1"])


@pytest.mark.parametrize(("name", "result"), RESULTS_WITH_TEXT.items(), ids=RESULTS_WITH_TEXT)
def test_a_text_loses_only_its_password(name, result):
    masked = MASKING_BY_NAME[name](result, Masks([CIB]))
    assert repr(masked) == repr(result).replace(SECRET, "*" * len(SECRET))


def test_the_agent_masks_a_result(tmp_path):
    (tmp_path / "a").write_text(f"password={SECRET}")
    assert Node().task("file_excerpts", [[f"{tmp_path}/a"], 100, b"pass.*"]) == {
        f"{tmp_path}/a": b"password=" + b"*" * len(SECRET)
    }


def test_a_task_may_find_nothing(tmp_path):
    assert isinstance(Node().task("read_log_file", [f"{tmp_path}/none", 0, []]), Unknown)
