"""Who else answers for this node's addresses. Only measured with --probe, --all or --on."""

from __future__ import annotations

from typing import NamedTuple


class ArpAnswer(NamedTuple):
    address: str
    interface: str
    mac: str


class ArpAnswers(NamedTuple):
    answers: tuple[ArpAnswer, ...] = ()
