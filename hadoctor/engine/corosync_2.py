"""A corosync.conf that was written for corosync 2 is judged for it, if no target is known.

What the assumed release says about the file stays in the report: the file may be about to move to a
newer system, and scripts, baselines and suppressions rely on those findings.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence

from hadoctor.engine.apply import applies, apply
from hadoctor.engine.dedupe import identity
from hadoctor.engine.registry import chosen
from hadoctor.facts import Facts
from hadoctor.facts.kinds import AsCorosync3
from hadoctor.facts.subject import COROSYNC, Subject
from hadoctor.finding import Finding, Reported, guided
from hadoctor.inputs import corosync
from hadoctor.model.corosync import Corosync
from hadoctor.model.schema import schema
from hadoctor.target import COROSYNC_2, Targets

_INSTALLED = ("/etc/corosync/corosync.conf", "/etc/pve/corosync.conf")


def as_corosync_2(subject: Subject, targets: Targets) -> Subject | None:
    """The file as corosync 2 reads it, if only that release can run it and one mistake in a file for
    corosync 3 is no explanation."""
    conf = subject.facts.get(Corosync)
    if not isinstance(conf, Corosync) or not conf.target.assumed or conf.target.before("3"):
        return None
    if sum(_signs(conf)) < 2:
        return None
    own = os.path.realpath(subject.input.path) in map(os.path.realpath, _INSTALLED)
    if (own and conf.target.origin == "installed") or not _rejected(subject.facts):
        return None
    facts = corosync.subject(conf.source, COROSYNC_2, subject.beside).facts.merged(subject.facts)
    if _rejected(facts):
        return None
    targets = (subject.targets or targets)._replace(corosync=COROSYNC_2)
    return subject._replace(
        facts=facts.with_({AsCorosync3: AsCorosync3(subject.facts)}), targets=targets
    )


def _signs(conf: Corosync) -> Iterator[bool]:
    """Habits of corosync 2 that do not follow from each other. None, if a key is newer."""
    keys = set(re.findall(r"(?m)^[ \t]*(\w+)[ \t]*[:{]", conf.source.text))
    old = schema(COROSYNC_2)
    newer = (key for key in keys if conf.schema.elsewhere(key) and not old.elsewhere(key))
    if any(newer) or conf.text("totem.transport") == "knet":
        return
    yield "rrp_mode" in keys
    yield "ringnumber" in keys or ("bindnetaddr" in keys and conf.transport == "knet")
    yield not keys.isdisjoint(("service", "amf", "member"))
    yield not any(node.name for node in conf.nodes)
    encrypted = conf.text("totem.secauth") == "on" or any(
        conf.text(f"totem.crypto_{kind}") not in (None, "none") for kind in ("cipher", "hash")
    )
    yield conf.transport != "knet" and (encrypted or "ring1_addr" in keys)


def _rejected(facts: Facts) -> bool:
    """By all built-in rules, so that selecting some does not change the target."""
    return any(
        isinstance(answer, Finding) and answer.blocks
        for rule in chosen((), ()).of(COROSYNC)
        if applies(rule, facts)
        for answer in apply(rule, facts)
    )


def combined(own: Sequence[Reported], newer: Sequence[Reported]) -> Iterator[Reported]:
    """The findings for both releases. A fix is only applied if both have it, since it is not certain
    which of them will read the file."""
    others = {identity(one): one for one in newer}
    for one in own:
        other = others.get(identity(one))
        if other and not other.finding.blocks:
            del others[identity(one)]
            yield one if one.finding.fix == other.finding.fix else _by_hand(one)
        elif not other:
            yield _by_hand(one)
    yield from (_by_hand(one)._replace(upgrade=True) for one in others.values())


def _by_hand(one: Reported) -> Reported:
    fix = one.finding.fix
    return one._replace(finding=one.finding._replace(fix=fix and guided(fix.title)))
