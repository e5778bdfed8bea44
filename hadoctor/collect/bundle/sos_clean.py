"""Recognises and repairs the reports in which `sos clean` has replaced names and addresses. It also
damages some of the addresses."""

from __future__ import annotations

import re

from hadoctor.collect.bundle.collected_node import CONF_FILE, CollectedNode
from hadoctor.collect.bundle.tree import BundleFile, FileTree
from hadoctor.collect.probe.tasks.cib_backups import SCHEDULER_INPUTS

_IPV4 = r"\b\d{1,3}(?:\.\d{1,3}){3}"
_ADDRESS = rf"{_IPV4}|\b[0-9a-f]{{4}}:[0-9a-f]{{0,4}}:[0-9a-f:]{{0,30}}"
_WITH_LENGTH = re.compile(rf"({_ADDRESS})/\d{{1,3}}\b")
_FILES_WITH_ADDRESSES = (CONF_FILE, "etc/hosts", "var/lib/pacemaker/cib/cib.xml")


def is_cleaned(node: CollectedNode, archive_and_folder: str) -> bool:
    """Returns whether `sos clean` has processed a report. Nothing inside the report says so, but the
    replacements follow a pattern."""
    text = node.files.text("etc/hosts") + node.files.text(CONF_FILE)
    if "-obfuscated" in archive_and_folder or "obfuscateddomain" in text:
        return True
    addresses = node.output("ip_-d_address") or text
    # `sos clean` names hosts host0, host1 …, and takes the new networks from 100.0.0.0, 101.0.0.0 and so
    # on.
    return bool(re.fullmatch(r"host\d+", node.name) and re.search(r"\b10\d\.0\.\d+\.\d", addresses))


def repair_cleaned_report(node: CollectedNode) -> CollectedNode:
    """Returns the node without the prefix lengths that `sos clean` has added to addresses.

    An address that was inside a network need not be inside it after both are replaced. So the outputs of
    `ip` are dropped, and the addresses in firewall rules become a word that cannot be evaluated, which
    makes those rules uncertain."""
    outputs = {}
    for name, text in node.outputs.items():
        if re.match(r"nft|ip6?tables", name):
            outputs[name] = re.sub(rf"(?!0\.0\.0\.0/0|127\.)(?:{_ADDRESS})", "obfuscated", text)
        elif not name.startswith("ip_"):
            outputs[name] = _WITH_LENGTH.sub(r"\1", text)
    texts = {path: _WITH_LENGTH.sub(r"\1", node.files.text(path)) for path in _FILES_WITH_ADDRESSES}
    # The node's addresses are only kept if they were replaced consistently: one of them, besides the
    # loopback address, is still in corosync.conf or /etc/hosts.
    addresses = node.output("ip_-d_address") or ""
    own_addresses = set(re.findall(rf"inet6? ({_ADDRESS})/", addresses))
    if own_addresses & set(re.findall(_ADDRESS, texts[CONF_FILE] + texts["etc/hosts"])) - {
        "127.0.0.1"
    }:
        outputs["ip_-d_address"] = addresses
    files = {path: BundleFile(text.encode()) for path, text in texts.items() if text}
    # The scheduler's inputs are dropped, because they still have the real names and addresses.
    # `probe.changes.cib` would compare them with the cleaned CIB, and report the differences as changes.
    kept = {
        path: file
        for path, file in node.files.files.items()
        if not path.startswith(SCHEDULER_INPUTS[1:])
    }
    return node._replace(files=FileTree({**kept, **files}), outputs=outputs, is_obfuscated=True)
