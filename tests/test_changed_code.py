"""`make mutants` takes the functions that a change touches."""

import subprocess
from pathlib import Path

import pytest

from tests.changed_code import changed_functions, nearby_tests, touched_names

SOURCE = (
    'def a():\n    """Old."""\n    guard()\n    return 1\nclass C:\n    def b(self): return 2\n'
)


@pytest.mark.parametrize(
    ("old", "new", "names"),
    [
        ("2", "3", ["b"]),
        ("    guard()\n", "", ["a"]),
        ("class", "def c(): pass\nclass", ["c"]),
        ("Old", "New", []),
        ("1", "(1)  # why", []),
    ],
)
def test_only_a_change_of_the_code_counts(old, new, names):
    assert touched_names(SOURCE, SOURCE.replace(old, new)) == names


@pytest.mark.real
def test_commits_edits_and_new_files_count(tmp_path, monkeypatch):
    def commit(texts):
        for name, text in texts.items():
            Path(name).parent.mkdir(parents=True, exist_ok=True)
            Path(name).write_text(text)
        for command in ("init", "add .", "-c user.name=a -c user.email=a@b commit -m a"):
            subprocess.run(["git", *command.split()], check=True, capture_output=True)

    monkeypatch.chdir(tmp_path)
    near = {"tests/p/test_a.py": "", "tests/test_b.py": "import hadoctor.p.m"}
    commit({"hadoctor/p/m.py": SOURCE, "hadoctor/gone.py": SOURCE, "tests/test_c.py": "", **near})
    commit({"hadoctor/p/m.py": SOURCE.replace("1", "0")})
    Path("hadoctor/gone.py").rename("hadoctor/new.py")
    assert changed_functions("HEAD") == ["hadoctor/new.py:a,b"]
    assert changed_functions("HEAD~") == ["hadoctor/new.py:a,b", "hadoctor/p/m.py:a"]
    assert nearby_tests(["hadoctor/p/m.py:a"], "HEAD") == [*near]
