"""The ids of elements that were read back: taken over from the original object, or generated.

The shell gives each element the id of the first similar element of the old object whose id is not
taken yet. Only if there is none does it generate one."""

from __future__ import annotations

from collections import deque

from hadoctor.model.crm.dump.tree import TreeNode
from hadoctor.model.crm.ids import TAGS_WITHOUT_ID, propose_id
from hadoctor.target import Target

SIMILARITY_ATTRIBUTES = {
    "node": ("uname",),
    "nvpair": ("name",),
    "op": ("name", "interval"),
    "rule": ("score", "score-attribute", "role"),
    "expression": ("attribute", "operation", "value"),
    "fencing-level": ("target", "devices"),
    "alert": ("path",),
    "recipient": ("value",),
}
"""For each tag, the attributes that must be equal for two elements to be similar. For other tags, an equal
tag is enough."""

_TAGS_NEEDING_NO_ID = TAGS_WITHOUT_ID | {"podman", "rkt"}
"""The tags of the elements that need no id."""

SimilarityKey = tuple[str | None, ...]
"""The tag of an element and the values that determine similarity."""


class IdRestorer:
    """Assigns ids to the elements that were read back.

    `used` holds the ids of earlier objects. New ids are added to it."""

    def __init__(self, crmsh: Target, used: set[str]) -> None:
        self._crmsh = crmsh
        self._used = used
        self._taken: set[int] = set()
        """The `id()` of each old element whose id was already given to a new element."""
        self._indexes: dict[int, dict[SimilarityKey, deque[TreeNode]]] = {}
        """A cache of `_index_children`, by the `id()` of the old parent."""

    def assign(self, node: TreeNode, old: TreeNode) -> None:
        """Assigns ids to `node` and its descendants, taking them from the similar elements in `old`."""
        todo = [(node, old, "")]
        while todo:
            node, old, prefix = todo.pop()
            similar = self._find_similar(node, old)
            if node.tag not in _TAGS_NEEDING_NO_ID and "id-ref" not in node.attributes:
                self._assign_id(node, similar, prefix)
            if node.tag == "node" and "uname" in node.attributes:
                prefix = node.attributes["uname"]
            elif "id" in node.attributes:
                prefix = node.attributes["id"]
            old_parent = old if similar is None else similar
            todo.extend((child, old_parent, prefix) for child in reversed(node.children))

    def _find_similar(self, node: TreeNode, old: TreeNode) -> TreeNode | None:
        """Returns the first similar child of `old` whose id is not taken yet. If `node` has an id, the
        child must have the same id."""
        if not old.children:
            return None
        index = self._indexes.get(id(old))
        if index is None:
            index = self._indexes[id(old)] = _index_children(old)
        key = _similarity_key(node)
        identity = node.attributes.get("id")
        candidates = index.get((*key, identity) if identity else key)
        while candidates and id(candidates[0]) in self._taken:
            candidates.popleft()
        return candidates[0] if candidates else None

    def _assign_id(self, node: TreeNode, similar: TreeNode | None, prefix: str) -> None:
        old_id = similar.get("id") if similar is not None else None
        identity = node.get("id") or old_id or node.get("uname") or self._make(node, prefix)
        self._used.add(identity)
        node.attributes["id"] = identity
        if similar is not None and identity == old_id:
            self._taken.add(id(similar))

    def _make(self, node: TreeNode, prefix: str) -> str:
        """Generates an unused id. After 99 attempts it returns a used one, as the shell does."""
        identity = propose_id(node, prefix)
        if self._crmsh.since("4.6.2"):
            identity = identity.replace("#", ".")
        if identity not in self._used:
            return identity
        free = (f"{identity}-{number}" for number in range(99))
        return next((name for name in free if name not in self._used), identity)


def _similarity_key(node: TreeNode) -> SimilarityKey:
    return (
        node.tag,
        *(node.attributes.get(name) for name in SIMILARITY_ATTRIBUTES.get(node.tag, ())),
    )


def _index_children(old: TreeNode) -> dict[SimilarityKey, deque[TreeNode]]:
    """Returns the children of `old` by their similarity key, and also by that key plus their id. The two
    kinds of keys differ in length, so they cannot collide."""
    index: dict[SimilarityKey, deque[TreeNode]] = {}
    for child in old.children:
        key = _similarity_key(child)
        index.setdefault(key, deque()).append(child)
        if identity := child.attributes.get("id"):
            index.setdefault((*key, identity), deque()).append(child)
    return index
