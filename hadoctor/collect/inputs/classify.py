"""Decides for each file in a folder whether it is read, only looks like a configuration, or has nothing to
do with a cluster."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from hadoctor.collect.inputs import embedded, notations, unsupported
from hadoctor.collect.inputs.counting import (
    CONFIGURATIONS,
    DOCUMENTS,
    PLAIN_NOTATIONS,
    PLAYBOOKS,
    SCRIPTS,
    TEMPLATE_FILES,
    has_one_plain_notation,
)
from hadoctor.collect.inputs.file_content import head_of, os_error_text
from hadoctor.collect.inputs.local_files import is_local_conf
from hadoctor.collect.inputs.notations import CONF, TEMPLATE_SUFFIXES, has_template_tags
from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.source import Source
from hadoctor.util.encoding import as_utf8

_HEAD_SIZE = 65536
_USUAL_SUFFIXES = (".conf", ".xml", ".json", ".txt", ".sh", ".cib")
_EXPORT_SUFFIXES = (".conf", ".xml", ".cib", ".pcs")
_JSON_HEAD_SIZE = 1024
_SEARCHED_TO_THE_END = (*embedded.DOCUMENTS, *embedded.YAML, ".sh", ".bash", ".j2")
"""A long guide, playbook or script may end with the cluster."""
_IGNORED_SUFFIXES = {
    *unsupported.PROGRAM_SUFFIXES,
    *".log .patch .diff .cpp .cs .css .java .jsx .php .po .rs .tsx .vue .map .lock .svg".split(),
    *".pot .exp .feature .tex".split(),
    *".class .deb .gif .ico .jar .jpeg .jpg .o .pdf .png .pyc .rpm .so .woff2 .zip".split(),
}
_SIGNS = (
    *(b"pcs", b"crm", b"totem", b"nodelist", b"primitive ", b"stonith", b"<cib", b"(class="),
    *(b"ha_cluster_", b"pacemaker_resource", b"pacemaker_cluster:", b"cibadmin"),
)
"""Nearly every configuration contains one of these. Other files are not examined further."""
_SIGNS_IF_USUAL = (
    *_SIGNS,
    *(b"primitive\t", b"property", b"_defaults", b"location", b"rsc_template", b"fencing_topology"),
    *(b"facts", b"\0", b"cluster ", b"quorate:", b"local node id", b"current dc: ", b") = "),
)
"""The signs that are searched for in the lower-cased text of a file with one of `_USUAL_SUFFIXES`: `_SIGNS`,
and those of fragments, saved facts, UTF-16 and the output of tools."""
_SIGNS_OF_UNREAD = (b"corosync", b"ha-cluster-", b"pvecm")
"""The signs of steps that no reader follows, such as an edit of corosync.conf with sed."""
_WITHOUT_STEPS = (*embedded.DOCUMENTS, ".txt", ".json", ".xml", ".conf")
_CLUSTER_FILE_NAME = re.compile(
    r"(?i)corosync|cib|pe-|crm|configure_show|\A(?:ha|sysstats|version)\.txt"
)
_KIND_BY_CONTAINER = {
    "script": SCRIPTS,
    "playbook": PLAYBOOKS,
    "document": DOCUMENTS,
}
_COPY_REASON = "a copy or an example"
_MISNAMED_REASON = "only named like a configuration; give it by name to check it"
# The longer patterns are compiled on demand: a file that is given by name needs none of them.
_LIKELY_NAME = (
    # corosync.conf.node2, old-corosync.conf, cib-5.raw, cib.txt.gz, pe-input-12.bz2, web.crm.bak
    r"(?i)corosync[\w.-]*\.conf|(?:\b|_)cib\b[\w.-]*\.(?:xml|raw|txt|bz2|gz|xz)\b|\bpe-(?:input|warn|error)-\d"
    r"|\.crm\b"
)
"""A name that suggests a configuration, though it is not the usual one."""
_PLAIN_COPY = (
    r"(?i)(?:~|\.(?:bak|old|orig|save|saved|example|sample|dist|rpm\w+|dpkg-\w+|ucf-\w+|sw[a-p]|tmp)"
    r"|[.-]\d{6}[\w.:-]*)$"
)
"""The names of backup copies, which are not even opened."""
COPY_NAME = (
    rf"{_PLAIN_COPY}|[._-](?:backups?|bak|bc?kp?|old|orig|original)[\d_.-]{{0,20}}(?:\.conf)?$"
    r"|(?<=\.conf)\.(?:example|sample)\.\w+$"
)
"""The names of `_PLAIN_COPY`, and further names that suggest a copy."""
_TEST_PATH = (
    r"(?:^|/)(?:tests|(?:unit|func|pcs)[_-]?tests?|test[_-]?(?:data|cases|files)|_*fixtures?_*|spec"
    r"|test/(?:data|features|resources))/|(?:^|/)test/[^/]*(?:test|fake|mock)[^/]*$"
)
"""The paths of test data. `test` alone does not match: it is often the name of a real environment."""
_CONFIGURES = (
    rb"\bcrm (?:-\S+ ){0,5}configure (?!show)\w|\btotem \{"
    rb"|\bpcs (?:-f \S+ )?(?:\w+ create|constraint \w+ \S|property set|cluster setup)"
    rb"|\b(?:pcs|pacemaker)_(?:resource|stonith|constraint_[a-z]+|property):\s"
)
"""A command or an Ansible module that configures a cluster, or the `totem` section of a corosync.conf."""
_XML_OR_TEMPLATE = rb"(?i)(?:\xef\xbb\xbf)?\s*(?:<(?!(?:!doctype )?html|pacemaker-result)|\{[{%#])"
"""The beginning of a template, or of XML other than the error page of a web server or of Pacemaker."""
_MAX_PROGRAMS = 500
"""With more files of source code in a folder, only those that match `_SETUP_PATH` are opened."""
_SETUP_PATH = r"cluster|corosync|pacemaker|pcs|crm|fenc|stonith|setup|install|deploy|provision"
_HISTORY = re.compile(r"(?:cib-\d+\.raw|pe-(?:input|warn|error)-\d+)\b", re.IGNORECASE)
"""The names of Pacemaker's archived CIBs and scheduler inputs."""
_BUNDLE_MARKERS = {
    "ha.txt": "basic-environment.txt",
    "sysstats.txt": "sysinfo.txt",
    "version.txt": "sos_commands",
}
"""Pairs of names that identify a support bundle if they are in the same folder."""


class Unread(NamedTuple):
    """A file that looks like a configuration but was not read, with the reason."""

    path: str
    why: str


class ChosenFile(NamedTuple):
    """A file to read."""

    path: str
    file_kind: str = ""
    """One of `COUNTABLE_KINDS`; empty if the file has one plain notation and is not a template."""
    notation: str = ""
    """Its notation, if it has one plain notation."""
    is_certainly_configuration: bool = True
    """False if it may only mention a cluster."""
    may_only_quote: bool = False
    """Whether it may only quote commands, as the report of an earlier run does. If no configuration is found
    in such a file, it is not listed as skipped."""


def classify_file(file: str, content: bytes | None = None) -> ChosenFile | Unread | None:
    """Decides whether to read a file in a folder. Returns None if it has nothing to do with a cluster.
    `content` is the whole file, if the caller has read it."""
    name = file[file.rfind(os.sep) + 1 :]
    if name.endswith((".pp", ".sls")) or (name.endswith(".rb") and "recipes/" in file):
        with suppress(OSError):
            if why := unsupported.describe_recipe(
                name, head_of(file, _HEAD_SIZE).decode("latin-1")
            ):
                return Unread(file, why)
    if name.endswith(_EXPORT_SUFFIXES) and _is_empty_export(file, name):
        return ChosenFile(file)  # The run fails with the reason.
    if _CLUSTER_FILE_NAME.search(name) or "uidgid.d" in file:
        return _classify_by_name(file, name)
    ending = name[name.rfind(".") :].lower()
    if ending in _IGNORED_SUFFIXES:
        return None
    has_usual_name = ending in _USUAL_SUFFIXES
    size = _JSON_HEAD_SIZE if ending == ".json" else _HEAD_SIZE
    try:
        head = searched_part(file, size) if content is None else content
    except OSError as error:
        return (
            Unread(file, os_error_text(error))
            if has_usual_name and isinstance(error, PermissionError)
            else None
        )
    if len(head) > size and not _is_searched_to_the_end(file, head):
        head = head[:size]
    text = head.lower() if has_usual_name else head
    for sign in (
        _SIGNS_IF_USUAL if has_usual_name else _SIGNS
    ):  # faster than a regex, and than any()
        if text.find(sign) >= 0:
            choice = _classify_by_content(file, name, head, has_usual_name=has_usual_name)
            return choice or _unread_corosync_steps(file, head)
    return _unread_corosync_steps(file, head)


def _is_empty_export(file: str, name: str) -> bool:
    """Returns whether a file is named like a configuration but has none, as after a failed export."""
    if name == CONF or not (name.endswith((".cib", ".pcs")) or re.search(_LIKELY_NAME, name)):
        return False
    try:
        head = head_of(file, _HEAD_SIZE)
    except OSError:
        return False
    is_blank = not re.sub(rb"(?s)<\?xml[^<>]*>|<!--[^<>]*>", b"", head).strip()
    return is_blank and len(head) < _HEAD_SIZE and not re.search(COPY_NAME, name)


def searched_part(file: str, size: int = _HEAD_SIZE) -> bytes:
    """Returns all of a guide, playbook or script, and the first `size` bytes of any other file. UTF-16 and
    UTF-32 are converted."""
    head = head_of(file, size)
    text = as_utf8(head)
    is_cut = len(head) == size and _is_searched_to_the_end(file, text)
    return as_utf8(head_of(file, SIZE_MAX)) if is_cut else text


def _is_searched_to_the_end(file: str, head: bytes) -> bool:
    if file.lower().endswith(embedded.DOCUMENTS):
        return True
    has_commands = head.startswith(b"#!") or file.lower().endswith(_SEARCHED_TO_THE_END)
    # An installer may end with a large archive.
    return (has_commands or unsupported.is_docbook(head)) and head.find(b"\0", 0, _HEAD_SIZE) < 0


def unread_programs(files: Sequence[str], root: str) -> Iterator[Unread]:
    """Yields the files of source code, such as Python, that configure a cluster."""
    if len(files) > _MAX_PROGRAMS:
        # Opening them all would take longer than the rest of the check.
        start = 0 if root == "." else len(root)
        is_likely = re.compile(_SETUP_PATH).search
        files = [file for file in files if is_likely(file.lower(), start)]
    for file in files:
        with suppress(OSError):
            unread = _unread_if_configuring(file, searched_part(file))
            if unread and not skip_reason(file, root):
                yield unread


def skip_reason(file: str, root: str) -> str:
    """Returns why a file is probably not a configuration in use, by its path below `root`; may be empty."""
    name = os.path.basename(file)
    if re.search(_LIKELY_NAME, name) and re.search(COPY_NAME, name) and not name.endswith(".crm"):
        return _COPY_REASON
    path = os.path.relpath(file, root).lower()
    is_test = any(word in path for word in ("test", "fixture", "spec")) and re.search(
        _TEST_PATH, path
    )
    return "test data; give it by name to check it" if is_test else ""


def _classify_by_name(file: str, name: str) -> ChosenFile | Unread | None:
    """Classifies one of the few files whose name suggests a cluster."""
    if name in _BUNDLE_MARKERS and os.path.lexists(file.removesuffix(name) + _BUNDLE_MARKERS[name]):
        return Unread(file, "part of a support bundle; run: hadoctor diagnose FOLDER")
    if os.path.basename(os.path.dirname(file)) == "uidgid.d":
        return Unread(file, "a template") if name.endswith(TEMPLATE_SUFFIXES) else ChosenFile(file)
    # A name such as corosync.conf.bak only begins like the real one, and only counts as a likely name.
    only_begins_like_conf = name.startswith(CONF) and name != CONF
    notation = "" if only_begins_like_conf else notations.notation_by_name(name)
    if notation not in PLAIN_NOTATIONS and not re.search(_LIKELY_NAME, name):
        return _classify_other_name(file, name)
    with suppress(OSError):
        if (why := unsupported.describe_encrypted(head_of(file, 100))) and not is_local_conf(file):
            return Unread(file, why)
    if notation in PLAIN_NOTATIONS:
        return _classify_certain_name(file, name, notation)
    return _classify_likely_name(file, name)


def _classify_certain_name(file: str, name: str, notation: str) -> ChosenFile | Unread:
    try:
        head = _read_head(file, name)
    except OSError:
        # The file is chosen although it cannot be read, so that the run fails, as it does for a file that
        # is given by name.
        return ChosenFile(file)
    return _classify_named(file, notation, head)


def _classify_likely_name(file: str, name: str) -> ChosenFile | Unread | None:
    """Classifies a file that is probably a configuration, and skips only a manual page in silence."""
    if _HISTORY.match(name):
        return Unread(file, "an earlier state of the cluster")
    if re.search(_PLAIN_COPY, name):
        return Unread(file, _COPY_REASON)
    try:
        head = _read_head(file, name)
    except PermissionError:
        return ChosenFile(file)  # The run fails, as with a certain name.
    except OSError as error:
        return Unread(file, os_error_text(error))
    if unsupported.is_manual_page(head.decode("latin-1")):
        return None
    if name.endswith(TEMPLATE_SUFFIXES):
        from hadoctor.collect.inputs.other_languages import describe_contained, has_language_name

        if has_language_name(name) and (why := describe_contained(Source(file, head))):
            return Unread(file, why)
        kind = notations.notation_by_name(os.path.splitext(name)[0])
        is_foreign = kind and notations.is_misnamed(kind, head)
        return Unread(file, _MISNAMED_REASON) if is_foreign else ChosenFile(file, TEMPLATE_FILES)
    if unsupported.is_packed(head):
        return Unread(file, "compressed; give it by name to check it")
    if choice := _classify_by_content(file, name, head, has_usual_name=True):
        return choice
    if name.endswith(".xml") and not re.match(_XML_OR_TEMPLATE, head):
        return ChosenFile(file)  # It should be a CIB, so the run fails with the reason.
    return Unread(file, notations.recognise("", head).why or "not clearly a configuration")


def _classify_other_name(file: str, name: str) -> ChosenFile | Unread | None:
    has_usual_name = name.lower().endswith(_USUAL_SUFFIXES)
    if not has_usual_name and os.path.splitext(name)[1].lower() in _IGNORED_SUFFIXES:
        return None
    try:
        head = _read_head(file, name)
    except PermissionError as error:
        return Unread(file, os_error_text(error)) if has_usual_name else None
    except OSError:
        return None
    choice = _classify_by_content(file, name, head, has_usual_name=has_usual_name)
    return choice or _unread_corosync_steps(file, head)


def _read_head(file: str, name: str) -> bytes:
    return searched_part(file, _JSON_HEAD_SIZE if name.endswith(".json") else _HEAD_SIZE)


def _classify_named(file: str, kind: str, head: bytes) -> ChosenFile | Unread:
    """Classifies a file with the name of a configuration. This node's corosync.conf is always chosen, as
    the daemon reads it whatever it contains."""
    is_other_language = notations.is_misnamed(kind, head) and not unsupported.is_error_message(head)
    if is_other_language and not is_local_conf(file):
        return Unread(file, _MISNAMED_REASON)
    is_template = has_template_tags(file, kind, head) and not is_local_conf(file)
    return ChosenFile(file, TEMPLATE_FILES if is_template else "", kind)


def _classify_by_content(
    file: str, name: str, head: bytes, *, has_usual_name: bool
) -> ChosenFile | Unread | None:
    """Classifies a file by its first bytes, `head`."""
    from hadoctor.collect.inputs.other_languages import describe_contained, has_language_name

    has_text_name = has_usual_name or name.lower().endswith(_SEARCHED_TO_THE_END)
    if unsupported.is_packed(head) or (b"\0" in head and not has_text_name):
        return None
    kind = notations.certain_kind(name, head[:_HEAD_SIZE]) if has_usual_name else ""
    is_plain = has_one_plain_notation(name, kind, head[:_HEAD_SIZE])
    # In a file such as node1.conf, the lines of another language are damage.
    may_contain = not is_plain or has_language_name(name)
    if may_contain and (why := describe_contained(Source(name, head))):
        return Unread(file, why)
    if is_plain:
        return ChosenFile(file, TEMPLATE_FILES if has_template_tags(file, kind, head) else "", kind)
    container = embedded.container_kind(Source(name, head))
    if container != "document" and unsupported.describe_structured(
        head[:_HEAD_SIZE].decode("latin-1")
    ):
        return None
    if container in ("document", "playbook") or (container and re.search(_CONFIGURES, head)):
        kind = notations.PCS
    elif not any(sign in head for sign in _SIGNS) and not name.endswith(".txt"):
        return _unread_if_configuring(file, head) if container else None
    else:
        # `recognise` takes any name that begins with corosync.conf for one. That prefix is removed so that
        # the content decides: corosync.conf.sh is a script.
        kind, why, *_ = notations.recognise(name.removeprefix(CONF), head[:_HEAD_SIZE])
        if not kind:
            is_output = name.endswith(".txt") and unsupported.describe_tool_output(
                head.decode("latin-1")
            )
            return Unread(file, why) if is_output else _unread_if_configuring(file, head)
    if re.search(COPY_NAME, name):
        return Unread(file, _COPY_REASON)
    if kind == notations.CIB and embedded.is_script(Source(name, head)):
        return Unread(file, "a script with XML in it; give it by name to check that")
    # A long file may instead exceed a limit, which the user has to be told.
    is_short = len(head) < _HEAD_SIZE
    if name.endswith(TEMPLATE_SUFFIXES) or (
        container in ("", "script") and has_template_tags(name, kind, head)
    ):
        return ChosenFile(file, TEMPLATE_FILES, may_only_quote=container == "script" and is_short)
    if container:
        category = DOCUMENTS if name.endswith(".html") else _KIND_BY_CONTAINER.get(container)
        sure = re.search(_CONFIGURES, head) is not None
        quotes = category in (DOCUMENTS, SCRIPTS) and is_short
        return ChosenFile(
            file, category or CONFIGURATIONS, is_certainly_configuration=sure, may_only_quote=quotes
        )
    if kind in (CONF, notations.CRM) and not notations.certain_kind(name, head[:_HEAD_SIZE]):
        return Unread(file, "may be a configuration; give it by name to check it")
    return ChosenFile(file, CONFIGURATIONS)


def configures_cluster(file: str) -> bool:
    """Returns whether a file has a command that configures a cluster, even if no reader follows it."""
    try:
        return _unread_if_configuring(file, searched_part(file)) is not None
    except OSError:
        return False


def unread_additions(
    unread: Iterable[Unread], root_by_path: Mapping[str, str | None]
) -> Iterator[Source]:
    """Yields the listed files that may add something to a cluster. Copies and test data do not, and a guide
    usually repeats what the scripts do."""
    for path in dict.fromkeys(file.path for file in unread):
        root = root_by_path.get(path)
        if re.search(COPY_NAME, path) or (root and skip_reason(path, root)):
            continue
        with suppress(OSError):
            source = Source(path, searched_part(path))
            if not path.lower().endswith(embedded.DOCUMENTS) and _may_add(source):
                yield source


def _may_add(source: Source) -> bool:
    from hadoctor.collect.inputs.other_languages import contains_crm_text
    from hadoctor.collect.inputs.unread_commands import describe_modules, unread_commands

    return bool(
        any(unread_commands(source))
        or unsupported.describe_recipe(source.name, source.text)
        or describe_modules(source)
        or contains_crm_text(source)
    )


def _unread_if_configuring(file: str, head: bytes) -> Unread | None:
    from hadoctor.collect.inputs.other_languages import describe_contained, describe_docbook
    from hadoctor.collect.inputs.unread_commands import describe_commands

    source = Source(file, head)
    why = describe_docbook(source) or describe_commands(source) or describe_contained(source)
    return Unread(file, why) if why else None


def _unread_corosync_steps(file: str, head: bytes) -> Unread | None:
    # Each further search of every file would slow down the check of a large repository.
    if file.endswith(_WITHOUT_STEPS):
        return None
    for sign in _SIGNS_OF_UNREAD:
        if head.find(sign) >= 0 and b"\0" not in head:
            from hadoctor.collect.inputs.unread_commands import describe_corosync_steps

            why = describe_corosync_steps(Source(file, head))
            return Unread(file, why) if why else None
    return None
