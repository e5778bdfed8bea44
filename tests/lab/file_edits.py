"""Edits of a cluster's files, and states that somebody has set, from which a seed draws a case for
`hadoctor apply`. Each says how it shows in the CIB, so that the cluster itself can be asked."""

from __future__ import annotations

import random
from typing import NamedTuple

PASSWORD, NEW_PASSWORD = "tansy-Wq71", "yarrow-Hd36"
_DUMMY, _MONITOR = "ocf:pacemaker:Dummy", "op monitor interval=60s timeout=20s"
ADDITIONS = f"""\
primitive spare {_DUMMY} {_MONITOR}
primitive helper {_DUMMY} params passwd={PASSWORD} {_MONITOR}
primitive first {_DUMMY} {_MONITOR}
primitive second {_DUMMY} params fake=old {_MONITOR}
primitive agent {_DUMMY} {_MONITOR}
primitive store ocf:pacemaker:Stateful {_MONITOR} role=Promoted op monitor interval=61s timeout=20s
group tools first second
clone agent-clone agent
clone store-clone store meta promotable=true
colocation helper-with-spare inf: helper spare
order helper-after-spare Mandatory: spare helper
fencing_topology n1: fence-n1 n2: fence-n2
"""
"""What the cluster has beside its fence devices and the group `web`, as crm text."""
_REST = r"(?:.*\\\n)*.*\n"
"""The rest of a statement, with its continued lines."""
_END = r"\Z"


class Edit(NamedTuple):
    """Two edits with the same `subject` may not fit together."""

    subject: str
    replacements: dict[str, str]
    """Regular expressions for cluster.crm, with their replacements."""
    present: str = ""
    """An XPath that then finds something in the configuration."""
    absent: str = ""
    leaves: tuple[str, ...] = ()
    """The resources that no longer run under their name."""
    is_refused: bool = False


def _pair(owner: str, name: str, value: str) -> str:
    return f".//*[@id='{owner}']//nvpair[@name='{name}'][@value='{value}']"


def _id(name: str) -> str:
    return f".//*[@id='{name}']"


_WITHOUT_CONSTRAINTS = {r"(?m)^(colocation|order) helper-.*\n": ""}
EDITS = {
    "a timeout": Edit(
        "web",
        {r"(primitive app (?:.*\\\n)*?.*op monitor .*timeout=)20s": r"\g<1>45s"},
        f"{_id('app')}//op[@timeout='45s']",
    ),
    "a new member": Edit(
        "web",
        {"group web vip app": f"primitive cache {_DUMMY} {_MONITOR}\ngroup web vip cache app"},
        f"{_id('web')}/primitive[@id='cache']",
    ),
    "a preference": Edit("web", {_END: "location web-on-n2 web 500: n2\n"}, _id("web-on-n2")),
    "a new resource": Edit("new", {_END: f"primitive extra {_DUMMY} {_MONITOR}\n"}, _id("extra")),
    "a removal": Edit(
        "spare",
        {f"primitive helper {_REST}": "", **_WITHOUT_CONSTRAINTS},
        absent=_id("helper"),
        leaves=("helper",),
    ),
    "the removal of a dependency": Edit(
        "spare",
        {f"primitive spare {_REST}": "", **_WITHOUT_CONSTRAINTS},
        absent=_id("spare"),
        leaves=("spare",),
    ),
    "a rename": Edit(
        "spare", {r"(?<= )spare\b": "reserve"}, _id("reserve"), _id("spare"), ("spare",)
    ),
    "a password": Edit(
        "spare",
        {r'passwd="?\*+"?': f"passwd={NEW_PASSWORD}"},
        _pair("helper", "passwd", NEW_PASSWORD),
    ),
    "the removal of a member": Edit(
        "tools",
        {f"primitive first {_REST}": "", "tools first second": "tools second"},
        absent=_id("first"),
        leaves=("first",),
    ),
    "another order": Edit(
        "tools",
        {"tools first second": "tools second first"},
        f"{_id('tools')}/primitive[1][@id='second']",
    ),
    "no group": Edit("tools", {r"group tools .*\n": ""}, _id("first"), _id("tools")),
    "a renamed group": Edit("tools", {"group tools": "group kit"}, _id("kit"), _id("tools")),
    "a parameter": Edit("tools", {"fake=old": "fake=new"}, _pair("second", "fake", "new")),
    "a stop": Edit(
        "tools",
        {"fake=old": "fake=old meta target-role=Stopped"},
        _pair("second", "target-role", "Stopped"),
        leaves=("second",),
    ),
    "the removal of a clone": Edit(
        "clone",
        {f"(primitive agent|clone agent-clone) {_REST}": ""},
        absent=_id("agent"),
        leaves=("agent",),
    ),
    "a renamed promotable": Edit("clone", {r"(?<= )store(?= )": "depot"}, is_refused=True),
    "a property": Edit(
        "property",
        {"stonith-enabled=true": "stonith-enabled=true batch-limit=7"},
        ".//crm_config//nvpair[@name='batch-limit']",
    ),
    "a default": Edit(
        "property",
        {"resource-stickiness=100": "resource-stickiness=200"},
        ".//rsc_defaults//nvpair[@value='200']",
    ),
    "another fence device": Edit(
        "fencing", {r"\bfence-n1(?!-)": "fence-one"}, _id("fence-one"), _id("fence-n1")
    ),
    "no fencing levels": Edit(
        "fencing", {f"fencing_topology {_REST}": ""}, absent=".//fencing-level"
    ),
}


class Situation(NamedTuple):
    command: str = ""
    """What somebody runs on the first node."""
    present: str = ""
    """An XPath that finds the state in the CIB."""
    resource: str = ""
    """The state may go with this resource, if that is removed."""
    drift: str = ""
    """A regular expression for the differences that the state may leave."""


NODE_OFF, DURING_THE_PROMPT = "a node is off", "an edit during the prompt"
SITUATIONS = {
    "nothing": Situation(),
    "a standby": Situation(
        "crm_standby --node n1 --update on",
        ".//nodes//nvpair[@name='standby'][@value='on']",
        drift="standby",
    ),
    "a standby until the reboot": Situation(
        "crm_standby --node n2 --lifetime reboot --update on",
        ".//status//nvpair[@name='standby'][@value='on']",
        drift="standby",
    ),
    "maintenance mode": Situation(
        "crm_attribute --name maintenance-mode --update true",
        ".//nvpair[@name='maintenance-mode'][@value='true']",
        drift="maintenance",
    ),
    "a moved service": Situation(
        "crm_resource --move --resource web", ".//rsc_location[@rsc='web'][@role]", drift="cli-ban"
    ),
    "a moved group": Situation(
        "crm_resource --move --resource tools", ".//rsc_location[@rsc='tools']", drift="cli-ban"
    ),
    "a stopped resource": Situation(
        "crm_resource -r spare --meta -p target-role -v Stopped",
        _pair("spare", "target-role", "Stopped"),
        "spare",
        "target-role",
    ),
    "an unmanaged resource": Situation(
        "crm_resource -r first --meta -p is-managed -v false",
        _pair("first", "is-managed", "false"),
        drift="is-managed",
    ),
    "a failed resource": Situation(
        "crm_resource --fail -r spare --node $(crm_resource --locate -Q -r spare)"
    ),
    NODE_OFF: Situation(),
    DURING_THE_PROMPT: Situation(
        "crm_attribute --name migration-limit --update 9", ".//nvpair[@name='migration-limit']"
    ),
}


class Case(NamedTuple):
    edits: tuple[str, ...]
    situation: str
    has_new_token: bool
    """Whether corosync.conf changes too."""
    is_xml: bool
    from_the_desk: bool
    is_undone: bool


def draw(seed: int) -> Case:
    chance = random.Random(seed)
    by_subject = {EDITS[name].subject: name for name in chance.sample(list(EDITS), 3)}
    edits = tuple(by_subject.values())[: chance.randint(1, 3)]
    choices = (chance.random() < share for share in (0.15, 0.3, 0.5, 0.4))
    return Case(edits, chance.choice(list(SITUATIONS)), *choices)
