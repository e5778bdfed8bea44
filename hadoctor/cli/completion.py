"""Completes options and arguments in a shell."""

from __future__ import annotations

from collections.abc import Callable, Iterable, MutableMapping

from hadoctor.report import FORMATS
from hadoctor.target import DISTRIBUTIONS, PROGRAMS

Completer = Callable[[str], list[str]]
_BASH_WORD_BREAKS = frozenset("=:")
"""Bash splits words here: it completes only the `2` of `corosync=2`."""


def join_bash_words(environ: MutableMapping[str, str]) -> str:
    """Joins the words in COMP_WORDS that bash has split. Returns the beginning of the last word, which bash
    keeps on the command line, so that completions must not repeat it."""
    words: list[str] = []
    after_break = False
    for word in environ["COMP_WORDS"].split("\n")[: int(environ["COMP_CWORD"]) + 1]:
        is_break = bool(word) and _BASH_WORD_BREAKS.issuperset(word)
        if words and (is_break or after_break):
            words[-1] += word
        else:
            words.append(word)
        after_break = is_break
    environ["COMP_WORDS"], environ["COMP_CWORD"] = "\n".join(words), str(len(words) - 1)
    last = words[-1]
    prefix = last[: 1 + max(last.rfind(sign) for sign in _BASH_WORD_BREAKS)]
    # In `--option=VALUE`, the completions are only for the value, so they never contain `--option=`.
    return prefix.partition("=")[2] if prefix.startswith("-") else prefix


def complete_from(words: Iterable[str]) -> Completer:
    """Returns a function that completes any of these words."""
    known = tuple(words)

    def complete(incomplete: str) -> list[str]:
        return [word for word in known if word.startswith(incomplete)]

    return complete


def complete_codes(incomplete: str) -> list[str]:
    """Completes the codes of rules and groups. In a comma-separated list, it completes the last one."""
    from hadoctor.engine.registry import rule_files

    before, comma, last = incomplete.rpartition(",")
    known = {code for file in rule_files() for code in (file.code, file.group and file.group.code)}
    matches = (code for code in sorted(filter(None, known)) if code.startswith(last.upper()))
    return [f"{before}{comma}{code}" for code in matches]


def complete_targets(incomplete: str) -> list[str]:
    """Completes a value of `--target`."""

    values = (f"{program}={name}" for program, names in PROGRAMS.items() for name in names)
    return complete_from((*values, *DISTRIBUTIONS))(incomplete)


def complete_outputs(incomplete: str) -> list[str]:
    """Completes the `FORMAT=` of a value of `--output`."""

    return complete_from(f"{name}=" for name in FORMATS)(incomplete)


def complete_explain_words(incomplete: str) -> list[str]:
    """Completes the options and agents that `hadoctor explain` has a page for."""
    from hadoctor.report.explain import known_words

    return sorted(set(complete_from(known_words())(incomplete)))


def complete_resources_and_nodes(incomplete: str) -> list[str]:
    resources = _find_in_cib(r'<(?:primitive|group|clone|master|bundle) [^>]*?\bid="([\w.-]+)"')
    return complete_from(resources)(incomplete) + complete_nodes(incomplete)


def complete_nodes(incomplete: str) -> list[str]:
    return complete_from(_find_in_cib(r'<node(?:_state)? [^>]*?\buname="([\w.-]+)"'))(incomplete)


def _find_in_cib(pattern: str) -> list[str]:
    """Returns the matches of `pattern` in the CIB file on disk. It does not ask Pacemaker, as completion
    must answer at once even if the cluster hangs."""
    import re

    from hadoctor.collect.inputs.file_content import read_bytes
    from hadoctor.collect.probe.configuration import CIB_PATH

    data = read_bytes(CIB_PATH)
    text = data.decode("utf-8", "replace") if isinstance(data, bytes) else ""
    return sorted(set(re.findall(pattern, text)))
