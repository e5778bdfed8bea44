"""Describes what the Python interface takes and returns. It runs with any release of hadoctor:

PYTHONPATH=CHECKOUT_OF_A_RELEASE python -P tests/api_shape.py > fixtures/released/COMMIT/python.json
"""

from __future__ import annotations

import inspect
import json
import tempfile
from collections import defaultdict, deque
from enum import Enum
from pathlib import Path

import hadoctor

FIXTURES = Path(__file__).resolve().parents[1] / "fixtures"
FUNCTIONS = {
    name: vars(hadoctor)[name] for name in ("check", "check_text") if name in vars(hadoctor)
}
CONF = "# hadoctor: ignore[TOT006] unused\ntotem {\n version: 2\n tokn: 5s\n}\n"


def reports(folder: Path):
    """Yields reports that together fill the fields, as far as the release has the features."""
    files = {
        "corosync.conf": CONF,
        "guide.md": "```sh\npcs property set stonith-enable=false\n```\n",
        "corosync.conf.bak": CONF,
        "corosync.conf.j2": CONF,
    }
    for name, text in files.items():
        (folder / name).write_text(text)
    facts = json.loads((FIXTURES / "released/facts/n1.json").read_text())
    facts["facts"] = {name: fact for name, fact in facts["facts"].items() if name != "ClusterState"}
    (folder / "node").mkdir()
    (folder / "node/n1.json").write_text(json.dumps(facts))
    stored = [
        str(FIXTURES / name) for name in ("tutorial", "released/facts", "released/generate/lab")
    ]
    yield hadoctor.check([*stored, str(folder / "missing")])
    yield hadoctor.check([str(folder)])
    if "check_text" in FUNCTIONS:
        yield hadoctor.check_text(CONF, str(folder / "corosync.conf"))
        baseline = str(FIXTURES / "released/5dcbf26/baseline.json")
        yield hadoctor.check(text=CONF, settings={"baseline": baseline})


def _is_ours(value: object) -> bool:
    return type(value).__module__.startswith("hadoctor")


def values_by_path() -> dict[str, list]:
    """Returns everything in the reports by a path such as `report.findings[].code`, shortest paths first."""
    with tempfile.TemporaryDirectory() as folder:
        queue = deque(("report", report) for report in reports(Path(folder)))
    values = defaultdict(list)
    while queue:
        path, value = queue.popleft()
        values[path].append(value)
        if hasattr(value, "_fields"):
            queue += ((f"{path}.{name}", getattr(value, name)) for name in value._fields)
        elif isinstance(value, (tuple, list, frozenset)):
            queue += ((f"{path}[]", item) for item in value)
    return values


def kind_of(value: object) -> str:
    """Returns the built-in type of a value. hadoctor's classes may be renamed, so their names don't count."""
    return next(base.__name__ for base in type(value).__mro__ if base.__module__ == "builtins")


def attributes(value: object) -> list[str]:
    """Returns the public names besides the fields; for a member of an enumeration, also all members."""
    if isinstance(value, Enum):
        own = (name for name, item in vars(type(value)).items() if isinstance(item, property))
        return sorted({*type(value).__members__, *own})
    names = {name for name in dir(value) if name not in dir(()) or name in vars(type(value))}
    return sorted(name for name in names - {*getattr(value, "_fields", ())} if name[0] != "_")


def parameters(function) -> list[str]:
    """Returns the parameters in order. `*` marks those that need their keyword, and `?` optional ones."""
    return [
        "*" * (item.kind is item.KEYWORD_ONLY) + name + "?" * (item.default is not item.empty)
        for name, item in inspect.signature(function).parameters.items()
    ]


def shape() -> dict:
    """Describes each class at the first path that has it, and gives the types of its fields."""
    classes, types, described = {}, defaultdict(set), {""}
    for path, values in values_by_path().items():
        for value in values:
            if value is not None and path.rpartition(".")[0] in described:
                types[path].add(kind_of(value))
            if _is_ours(value) and type(value) not in classes:
                described.add(path)
                classes[type(value)] = {
                    "path": path,
                    "fields": " ".join(getattr(value, "_fields", ())),
                    "attributes": " ".join(attributes(value)),
                }
    return {
        "functions": {name: " ".join(parameters(item)) for name, item in FUNCTIONS.items()},
        "classes": list(classes.values()),
        "types": {path: " ".join(sorted(kinds)) for path, kinds in types.items()},
    }


if __name__ == "__main__":
    print(json.dumps(shape(), indent=1))
