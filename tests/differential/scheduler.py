"""The effect of a Pacemaker configuration: the first transition of the real scheduler with all
nodes online, and the effective cluster properties, which a transition does not show."""

from __future__ import annotations

import re
import subprocess
import xml.etree.ElementTree as ElementTree
from functools import cache
from pathlib import Path

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place
from hadoctor.model.pacemaker.options import option
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.initial_cib import build_initial_cib
from hadoctor.scheduler.simulate import find_program
from hadoctor.target import Targets
from tests.patience import ENDLESS
from tests.required import require

# Without a fence device nothing would start, and a transition would consist of probes only.
FENCE = '<primitive id="added-fence" class="stonith" type="fence_virsh"/>'
# Synonyms, and settings that only record which name the CIB uses.
WORDS = {"Master": "Promoted", "Slave": "Unpromoted"}
SPELLING = re.compile(r"CRM_meta_(?:promot|master|clone|notify|ordered|interleave|globally)")
# The fencer treats `reboot` like the default (daemons/fenced/fenced_commands.c).
DEAD = re.compile(r" action=reboot(?= |$)")


class Text:
    """A text in the form that the installed programs accept."""

    def __init__(self, name: str, data: bytes, targets: Targets) -> None:
        subject = from_bytes(name, data, targets)
        assert isinstance(subject, Subject)
        file, pacemaker = subject.facts.get(PacemakerFile), subject.facts.get(Pacemaker)
        assert isinstance(file, PacemakerFile)
        assert isinstance(pacemaker, Pacemaker)
        self.pacemaker = pacemaker
        self.cib = file.cib
        named = file.cib.get("validate-with") if file.cib is not None else None
        self.schema = named or "pacemaker-3.9"

    def transition(self, folder: Path) -> list[str]:
        """One action per line, with all its parameters and times, sorted."""
        cib, graph = folder / "cib.xml", folder / "graph.xml"
        body = build_initial_cib(self.pacemaker, None, None).cib(self.schema).decode()
        body = re.sub(r"<resources/>", f"<resources>{FENCE}</resources>", body, count=1)
        if FENCE not in body:
            body = body.replace("<resources>", f"<resources>{FENCE}", 1)
        cib.write_text(body)
        graph.unlink(missing_ok=True)
        # --simulate gives the same graph, but then spends seconds on carrying it out.
        done = subprocess.run(
            [simulator(), "--xml-file", str(cib), "--run", "--save-graph", str(graph)],
            capture_output=True,
            text=True,
            timeout=ENDLESS,
            cwd=folder,
            env={"PATH": "/usr/sbin:/usr/bin", "LC_ALL": "C", "TMPDIR": str(folder)},
        )
        assert graph.exists(), done.stderr[-2000:]
        return sorted(map(_action, ElementTree.parse(graph).iter("rsc_op")))

    def properties(self) -> dict[str, str | int | bool | None]:
        """The effective values that differ from the defaults, by their current names. Properties
        that the release does not read are left out."""
        found: dict[str, str | int | bool | None] = {}
        target = self.pacemaker.target
        for setting in self.pacemaker.properties:
            known = option(Place.PROPERTY, setting.name, target)
            if known is not None:
                own = known.name == setting.name
                value = _meaning(known, setting.value or "")
                if own or known.name not in self.pacemaker.properties:
                    found[known.name] = value
        return {
            name: value
            for name, value in found.items()
            if (known := option(Place.PROPERTY, name, target)) is None
            or value != _meaning(known, known.default)
        }


def _meaning(known: PacemakerOption, text: str) -> str | int | bool | None:
    if known.type is OptionType.BOOLEAN:
        return values.boolean(text)
    if known.type is OptionType.WORD:
        return {"poweroff": "off"}.get(text.lower(), text.lower())
    if known.type is OptionType.INTERVAL:
        return values.interval(text)
    return text


@cache
def simulator() -> str:
    found = find_program()
    require(None if found else "crm_simulate is not installed")
    assert found is not None
    return found


def _action(action: ElementTree.Element) -> str:
    resource = action.find("primitive")
    attributes = action.find("attributes")
    parts = [
        f"{name}={WORDS.get(value, value)}"
        for name, value in sorted((attributes.attrib if attributes is not None else {}).items())
        if not SPELLING.match(name)
    ]
    who = resource.get("id") if resource is not None else ""
    line = " ".join([str(action.get("operation")), str(action.get("on_node")), str(who), *parts])
    fencing = resource is not None and resource.get("class") == "stonith"
    return DEAD.sub("", line) if fencing else line
