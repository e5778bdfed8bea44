"""The commands in the tasks of an Ansible playbook or role, and in Salt states, as one script."""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator
from itertools import accumulate, islice
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import Part
from hadoctor.collect.inputs.embedded.script import Step, as_script, compatible
from hadoctor.collect.inputs.language import PCS
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import MARK, Derived, Piece, Remark, added
from hadoctor.syntax.yaml import Mapping, Node, Scalar, Sequence, YamlError, documents

MOST_BYTES = 4 * 1024 * 1024
MOST_USES = 20
"""Limits for the whole script and for the item of a loop, as loops and aliases multiply a text."""

_MODULE = re.compile(r"(?:ansible\.(?:builtin|legacy)\.)?(command|shell|raw)")
_ALWAYS = ("pre_tasks", "tasks", "post_tasks", "block", "always")
_SOMETIMES = ("rescue", "handlers")
_PASSIVE = ("assert", "debug", "fail", "pause", "set_fact", "setup", "stat", "wait_for")
_TAG = r"\{\{.{0,500}?\}\}|\{%.{0,500}?%\}"
_WORD = re.compile(rf"""(?s)(?:{_TAG}|"(?:\\.|[^"\\])*"|'[^']*'|\\\S|[^\s\\])+""")
_UNQUOTED = re.compile(
    rf"""(?s){_TAG}|\$?\{{\w*\}}?|"(?:\\.|[^"\\])*"|'[^']*'|\\.|((?:(?!\$\{{)[^'"\\{{])+)"""
)
_LONE_BACKSLASH = re.compile(rf"{_WORD.pattern}|(?<= )(\\ +)(\n?)")
_OF_ANSIBLE = re.compile(r"(?:chdir|creates|removes|executable|warn|stdin\w*|strip_empty_ends)=")
_REMOVES = re.compile(
    r"\b(?:pcs|crm)\b[^\n]{0,200}?\s(?:delete|remove|erase|destroy|unclone|ungroup)\b"
)
_ITEM = re.compile(r"\{\{ *item(?:\.(\w+))? *\}\}")

Change = tuple[int, int, str | list[Piece]]
"""A range of a text, and what replaces it."""


class Task(NamedTuple):
    at: Span
    command: Node
    shell: bool
    """Whether a shell reads the command. If not, it is only split into words."""
    conditional: bool
    loop: Node | None = None
    split: bool = False
    """Whether Ansible splits the text first, in search of its own arguments."""


def parts(source: Source) -> list[Part]:
    try:
        roots = documents(source)
    except YamlError:
        return []
    tasks = [task for root in roots for task in (*_tasks(root, conditional=False), *_states(root))]
    steps, size = [], 0
    for pieces, task in ((own, task) for task in tasks for own in _playbook_commands(task)):
        text = _playbook_text(pieces)
        if (size := size + len(text)) > MOST_BYTES:
            return []
        # A task that deletes is usually a clean-up, which runs before the others or instead of them.
        steps.append((pieces, task.conditional or bool(_REMOVES.search(text))))
    keeps = compatible(source, [task.at[1:] for task in tasks if task.conditional])
    found = [one._replace(keeps=keeps) for one in as_script(source, steps)]
    found += ha_cluster_parts(source, roots)
    return [one._replace(remarks=tuple(_remarks(source, roots))) for one in found[:1]] + found[1:]


def commands(source: Source) -> tuple[list[Step], list[Span]]:
    """The steps as they are written, and the other tasks that may change something."""
    try:
        roots = documents(source)
    except YamlError:
        return [], []
    tasks = [task for root in roots for task in (*_tasks(root, conditional=False), *_states(root))]
    steps: list[Step] = []
    size = 0
    for own, task in ((own, task) for task in tasks for own in _playbook_commands(task)):
        if (size := size + len(_playbook_text(own))) > MOST_BYTES:
            return steps, [task.at]
        steps.append((own, task.conditional))
    known = {task.at for task in tasks}
    return steps, [at for root in roots for at in _acting(root) if at not in known]


def _acting(node: Node | None) -> Iterator[Span]:
    if isinstance(node, Mapping):
        yield from (state.at for _, state in node.entries.values())
    for task in node.items if isinstance(node, Sequence) else ():
        keys = (
            {key.rpartition(".")[2] for key in task.entries} if isinstance(task, Mapping) else {""}
        )
        if "roles" in keys or keys.isdisjoint((*_ALWAYS, "hosts", *_PASSIVE)):
            yield task.at
        if isinstance(task, Mapping):
            yield from (at for key in (*_ALWAYS, *_SOMETIMES) for at in _acting(task.get(key)))


def _tasks(node: Node | None, *, conditional: bool) -> Iterator[Task]:
    """The tasks in a list of plays or tasks, in the order in which they run."""
    for task in node.items if isinstance(node, Sequence) else ():
        if not isinstance(task, Mapping):
            continue
        maybe = conditional or "when" in task.entries
        for key in (*_ALWAYS, *_SOMETIMES):
            yield from _tasks(task.get(key), conditional=maybe or key in _SOMETIMES)
        for key, (_, value) in task.entries.items():
            if module := _MODULE.fullmatch(key):
                arguments = (one for one in (value, task.get("args")) if isinstance(one, Mapping))
                named = (argument.get("cmd") or argument.get("argv") for argument in arguments)
                loop = task.get("loop") or task.get("with_items") or task.get("with_list")
                command = next(filter(None, named), value)
                yield Task(task.at, command, module[1] != "command", maybe, loop, command is value)


def _states(root: Node) -> Iterator[Task]:
    for name, state in root.entries.values() if isinstance(root, Mapping) else ():
        options = state.get("cmd.run") if isinstance(state, Mapping) else None
        if isinstance(options, Sequence):
            named = (one.get("name") for one in options.items if isinstance(one, Mapping))
            yield Task(state.at, next(filter(None, named), name), shell=True, conditional=True)


def _playbook_commands(task: Task) -> Iterator[list[Piece]]:
    """The text for a shell that does what a task does, once for each item of its loop."""
    listed = isinstance(task.command, Sequence)
    words = task.command.items if isinstance(task.command, Sequence) else (task.command,)
    scalars = [word for word in words if isinstance(word, Scalar)]
    repeats = isinstance(task.loop, Sequence) and any(
        _ITEM.search(scalar.text) for scalar in scalars
    )
    for item in task.loop.items if repeats and isinstance(task.loop, Sequence) else (None,):
        texts = [_with_item(scalar.pieces, item) for scalar in scalars]
        if listed:
            pieces = [piece for text in texts for piece in _quoted(text)]
        else:
            texts = [_joined(text) for text in texts] if task.split else texts
            pieces = [piece for text in texts for piece in _free_form(text, shell=task.shell)]
        if pieces:
            yield pieces


def _with_item(pieces: list[Piece], item: Node | None) -> list[Piece]:
    changes: list[Change] = []
    for found in islice(_ITEM.finditer(_playbook_text(pieces)), MOST_USES) if item else ():
        value = item if not found[1] else item.get(found[1]) if isinstance(item, Mapping) else None
        if isinstance(value, Scalar):
            changes.append((*found.span(), value.pieces))
    return _changed(pieces, changes)


def _quoted(word: list[Piece]) -> list[Piece]:
    """An item of `argv`."""
    text = _playbook_text(word)
    changes: list[Change] = [(*found.span(), "'\\''") for found in re.finditer("'", text)]
    quote = "" if re.fullmatch(r"[\w.:=/,@-]+", text) else "'"
    return _changed(word, [(0, 0, quote), *changes, (len(text), len(text), f"{quote} ")])


def _joined(pieces: list[Piece]) -> list[Piece]:
    """Ansible drops a backslash between blanks, as a folded text has at its former line ends."""
    lone = (found for found in _LONE_BACKSLASH.finditer(_playbook_text(pieces)) if found[1])
    return _changed(pieces, [(*found.span(), " " * len(found[2])) for found in lone])


def _free_form(pieces: list[Piece], *, shell: bool) -> list[Piece]:
    """Without the arguments that are meant for Ansible."""
    text, done = _playbook_text(pieces), 0
    changes: list[Change] = []
    for word in _WORD.finditer(text):
        if not shell and "\n" in text[done : word.start()]:
            changes.append((done, word.start(), " "))
        done = word.end()
        if _OF_ANSIBLE.match(word[0]):
            changes.append((*word.span(), ""))
        elif not shell:
            for run in _UNQUOTED.finditer(text, *word.span()):
                if run[1] and re.search(r"^#|[;&|()$]", run[1]):
                    changes += (run.start(), run.start(), "'"), (run.end(), run.end(), "'")
    return _changed(pieces, changes)


def _playbook_text(pieces: list[Piece]) -> str:
    return "".join(piece.text for piece in pieces)


def _changed(pieces: list[Piece], changes: list[Change]) -> list[Piece]:
    """The changes are in order, and do not overlap."""
    if not pieces:
        return []
    starts = list(accumulate((len(piece.text) for piece in pieces), initial=0))

    def between(start: int, end: int) -> Iterator[Piece]:
        for number in range(bisect_right(starts, start) - 1, bisect_left(starts, end)):
            text, begins, ends = pieces[number]
            first, last = max(0, start - starts[number]), min(len(text), end - starts[number])
            if len(text) == ends - begins:
                begins, ends = begins + first, begins + last
            yield Piece(text[first:last], begins, ends)

    found: list[Piece] = []
    done = 0
    for start, end, new in changes:
        found += between(done, start)
        at = found[-1].end if found else pieces[0].start
        found += [added(new, at)] if isinstance(new, str) else new
        done = end
    return [*found, *between(done, starts[-1])]


def _remarks(source: Source, roots: list[Node]) -> Iterator[Remark]:
    """A comment applies to the task, block or item that begins below it."""
    if MARK not in source.data:
        return
    ends: dict[int, int] = {}
    scalars: set[int] = set()
    todo = [one for root in roots for one in _children(root)]
    while todo:
        node = todo.pop()
        last = source.line_number(max(node.at.start, node.at.end - 1))
        if isinstance(node, Scalar):
            scalars.update(range(node.at.line + 1, last + 1))
        else:
            last -= not source.data[source.line_starts[last - 1] : node.at.end].strip()
        ends[node.at.line] = max(last, ends.get(node.at.line, 0))
        todo += _children(node)
    firsts = sorted(ends)
    for found in re.finditer(rb"(?m)^[ \t]*(# *hadoctor:[^\r\n]*)", source.data):
        at = source.span(*found.span(1))
        below = next(iter(firsts[(number := bisect_right(firsts, at.line)) : number + 1]), at.line)
        if at.line not in scalars:  # the reader of the script finds those
            yield Remark(at.text[1:].strip(), at, below, ends.get(below, below))


def _children(node: Node) -> tuple[Node, ...]:
    if isinstance(node, Mapping):
        return tuple(value for _, value in node.entries.values())
    return node.items if isinstance(node, Sequence) else ()


# The variables of the Ansible role `ha_cluster`, as the pcs commands that the role runs for them.
#
# The nodes come from the inventory, so there is no `pcs cluster setup`.

PREFIX = "ha_cluster_"
Word = list[Piece]
Words = Iterable[Word | str]
"""A text is a keyword of pcs."""
Command = tuple[Node, Words]
"""The item that a command is for, and the words after `pcs`."""


def ha_cluster_parts(source: Source, roots: Iterable[Node]) -> Iterator[Part]:
    """One for each set of variables: in a file of their own, a play, a task or an inventory."""
    todo, seen = list(roots)[::-1], set()
    while todo:
        node = todo.pop()
        if isinstance(node, Scalar) or id(node) in seen:
            continue
        seen.add(id(node))
        if isinstance(node, Sequence):
            todo += node.items[::-1]
        elif any(key.startswith(PREFIX) for key in node.entries) and (pieces := _script(node)):
            yield Part(Derived(source, pieces), PCS)
        else:
            todo += [value for _, value in node.entries.values()][::-1]


def _script(variables: Mapping) -> list[Piece]:
    found: list[Piece] = []
    for item, words in _ha_cluster_commands(variables):
        at = item.at.start
        found.append(added("pcs", at))
        for word in filter(None, words):
            pieces = [added(word, at)] if isinstance(word, str) else word
            found += added(" ", at), *pieces
            at = pieces[-1].end
        found.append(added("\n", at))
    return found


def _get(node: Node | None, *path: str) -> Node | None:
    for key in path:
        node = node.get(key) if isinstance(node, Mapping) else None
    return node


def _items(node: Node | None, *path: str) -> tuple[Node, ...]:
    found = _get(node, *path)
    return found.items if isinstance(found, Sequence) else ()


def _ha_cluster_text(node: Node | None, *path: str) -> str:
    found = _get(node, *path)
    return found.text if isinstance(found, Scalar) else ""


def _word(node: Node | None, *path: str, prefix: str = "") -> Word:
    """A value as one word of a shell; empty if there is none."""
    found = _get(node, *path)
    if not isinstance(found, Scalar) or not found.text:
        return []
    pieces = found.pieces
    start, end = pieces[0].start, pieces[-1].end
    if not re.fullmatch(r"[\w.:/,+-]+", found.text, re.ASCII):
        inner = (piece._replace(text=piece.text.replace("'", "'\\''")) for piece in pieces)
        pieces = [added("'", start), *inner, added("'", end)]
    return [added(prefix, start), *pieces]


def _pairs(items: Iterable[Node]) -> Iterator[Word]:
    for one in items:
        if name := _word(one, "name"):
            yield [*name, added("=", name[-1].end), *_word(one, "value")]


def _attrs(node: Node, key: str, keyword: str = "") -> Words:
    """The role uses only the first set."""
    pairs = [pair for one in _items(node, key)[:1] for pair in _pairs(_items(one, "attrs"))]
    return (keyword, *pairs) if pairs else ()


def _options(node: Node) -> Words:
    return _word(node, "id", prefix="id="), *_pairs(_items(node, "options"))


def _ids(node: Node) -> Words:
    return map(_word, _items(node, "resource_ids"))


def _ha_cluster_commands(variables: Mapping) -> Iterator[Command]:
    def each(name: str, *path: str) -> tuple[Node, ...]:
        return _items(variables, PREFIX + name, *path)

    for one in each("cluster_properties")[:1]:
        if settings := list(_pairs(_items(one, "attrs"))):
            yield one, ("property set", *settings)
    for one in each("node_options"):
        for key, command in (("attributes", "attribute"), ("utilization", "utilization")):
            if pairs := _attrs(one, key):
                yield one, ("node", command, _word(one, "node_name"), *pairs)
    for name, command in (("", "resource"), ("_operation", "resource op")):
        for one in each(f"resource{name}_defaults", "meta_attrs"):
            named = (_word(one, key, prefix=f"{key}=") for key in ("id", "score"))
            settings = list(_pairs(_items(one, "attrs")))
            yield (
                one,
                (command, "defaults set create", *named, "meta", *settings, *_rule(one, "rule")),
            )
    bundles = {_ha_cluster_text(one, "resource_id"): one for one in each("resource_bundles")}
    yield from ((one, _bundle(one)) for one in each("resource_bundles"))
    for one in each("resource_primitives"):
        yield one, _primitive(one, bundles.get(_ha_cluster_text(one, "id")))
        if pairs := _attrs(one, "utilization"):
            yield one, ("resource utilization", _word(one, "id"), *pairs)
    for one in each("resource_groups"):
        yield one, ("resource group add", _word(one, "id"), *_ids(one))
        if pairs := _attrs(one, "meta_attrs"):
            yield one, ("resource meta", _word(one, "id"), *pairs)
    for one in each("resource_clones"):
        kind = (
            "promotable"
            if _ha_cluster_text(one, "promotable").lower() in ("true", "yes")
            else "clone"
        )
        names = _word(one, "resource_id"), _word(one, "id")
        yield one, ("resource", kind, *names, *_attrs(one, "meta_attrs", "meta"))
    for one in each("stonith_levels"):
        yield one, ("stonith level add", _word(one, "level"), _target(one), *_ids(one))
    yield from ((one, _location(one)) for one in each("constraints_location"))
    for kind in ("colocation", "order", "ticket"):
        for one in each(f"constraints_{kind}"):
            words = _sets(one) if _items(one, "resource_sets") else _plain(kind, one)
            yield one, ("constraint", kind, *words)
    for one in each("alerts"):
        yield one, ("alert create", _word(one, "path", prefix="path="), *_alert(one))
        for recipient in _items(one, "recipients"):
            value = _word(recipient, "value", prefix="value=")
            yield recipient, ("alert recipient add", _word(one, "id"), value, *_alert(recipient))


def _primitive(one: Node, bundle: Node | None) -> Iterator[Word | str]:
    agent, fence = _word(one, "agent"), "stonith:"
    if is_fence := _ha_cluster_text(one, "agent").startswith(fence):
        agent = [
            Piece(text[len(fence) :], start + len(fence), end)
            if text.startswith(fence)
            else Piece(text, start, end)
            for text, start, end in agent
        ]
    yield from ("stonith" if is_fence else "resource", "create", _word(one, "id"), agent)
    yield from (*_attrs(one, "instance_attrs"), *_attrs(one, "meta_attrs", "meta"))
    for operation in _items(one, "operations"):
        yield from ("op", _word(operation, "action"))
        yield from _pairs(_items(operation, "attrs"))
    if bundle:
        yield from ("bundle", _word(bundle, "id"))
    if not is_fence and _ha_cluster_text(one, "copy_operations_from_agent").lower() in (
        "false",
        "no",
    ):
        yield "--no-default-ops"


def _bundle(one: Node) -> Iterator[Word | str]:
    yield from ("resource bundle create", _word(one, "id"), "container")
    yield from (_word(one, "container", "type"), *_pairs(_items(one, "container", "options")))
    if network := _items(one, "network_options"):
        yield "network"
        yield from _pairs(x for x in network if _ha_cluster_text(x, "name") != "add-host")
    for kind in ("port", "storage"):
        for options in _items(one, f"{kind}_map"):
            yield f"{kind}-map"
            yield from _pairs(_items(options))
    yield from _attrs(one, "meta_attrs", "meta")


def _target(level: Node) -> Word:
    if name := _word(level, "target_attribute", prefix="attrib%"):
        return [*name, added("=", name[-1].end), *_word(level, "target_value")]
    return _word(level, "target") or _word(level, "target_pattern", prefix="regexp%")


def _rule(node: Node, keyword: str = "") -> Words:
    return (keyword, rule) if (rule := _word(node, "rule")) else ()


def _scored(one: Node) -> tuple[Word | str, Words]:
    """The score of a constraint, and its other options."""
    options = _items(one, "options")
    scores = [
        _word(option, "value") for option in options if _ha_cluster_text(option, "name") == "score"
    ]
    others = list(
        _pairs(option for option in options if _ha_cluster_text(option, "name") != "score")
    )
    return scores[0] if scores else "INFINITY", others


def _location(one: Node) -> Words:
    resource = _word(one, "resource", "pattern", prefix="regexp%") or _word(one, "resource", "id")
    if _ha_cluster_text(one, "rule"):
        id_ = _word(one, "id", prefix="constraint-id=")
        options = (
            id_,
            _word(one, "resource", "role", prefix="role="),
            *_pairs(_items(one, "options")),
        )
        return "constraint location", resource, "rule", *options, *_rule(one)
    score, others = _scored(one)
    name = _word(one, "id") or f"location-{one.at.line}"
    return "constraint location add", name, resource, _word(one, "node"), score, *others


def _plain(kind: str, one: Node) -> Words:
    def side(key: str, first: str) -> Words:
        return _word(one, key, first), _word(one, key, "id")

    if kind == "ticket":
        return "add", _word(one, "ticket"), *side("resource", "role"), *_options(one)
    if kind == "order":
        first, then = side("resource_first", "action"), side("resource_then", "action")
        return *first, "then", *then, *_options(one)
    follower, leader = side("resource_follower", "role"), side("resource_leader", "role")
    score, others = _scored(one)
    return "add", *follower, "with", *leader, score, _word(one, "id", prefix="id="), *others


def _sets(one: Node) -> Iterator[Word | str]:
    for members in _items(one, "resource_sets"):
        yield from ("set", *_ids(members), *_pairs(_items(members, "options")))
    if any(options := (_word(one, "ticket", prefix="ticket="), *_options(one))):
        yield from ("setoptions", *options)


def _alert(one: Node) -> Words:
    settings = *_attrs(one, "instance_attrs", "options"), *_attrs(one, "meta_attrs", "meta")
    return _word(one, "id", prefix="id="), *settings
