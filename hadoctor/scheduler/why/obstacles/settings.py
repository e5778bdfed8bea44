"""Obstacles in meta attributes, cluster properties, orders, colocations and tickets."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from xml.etree.ElementTree import Element, SubElement

from hadoctor.command import Command, sh
from hadoctor.facts.node.shell import Shell
from hadoctor.model.cib.text import VALUE_ESCAPES
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import (
    INFINITY,
    Colocation,
    Constraint,
    Location,
    Member,
    Order,
    Ticket,
)
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pacemaker.resources import UNPROMOTED, Resource
from hadoctor.model.pacemaker.settings import Setting, Settings
from hadoctor.phrase import quoted
from hadoctor.scheduler.why.answer import Fact, Goal, Kind, nodes_of
from hadoctor.scheduler.why.obstacles import Draft, Obstacle, Scene, Way
from hadoctor.scheduler.why.obstacles.locations import moving

# Meta attributes and cluster properties.

STICKINESS = "resource-stickiness"
Restricts = Callable[[str], bool]


def _on(value: str) -> bool:
    return values.boolean(value) is True


def _off(value: str) -> bool:
    return values.boolean(value) is False


def _below(least: int) -> Restricts:
    return lambda value: (values.integer(value) or 0) < least


def _restrictive(scene: Scene, resource: Resource, goal: Goal) -> dict[str, tuple[Restricts, str]]:
    """By name: which values restrict, and the one that permits."""
    found: dict[str, tuple[Restricts, str]] = {
        "target-role": (lambda value: value.lower() in ("stopped", *UNPROMOTED), "Started"),
        "is-managed": (_off, "true"),
        "maintenance": (_on, "false"),
        "multiple-active": (lambda value: value in ("block", "stop_only"), "stop_start"),
    }
    if resource.clone is resource:
        copies = len(scene.hosts)
        found["clone-max"] = _below(copies), str(copies)
        for (
            name
        ) in "clone-node-max promoted-max promoted-node-max master-max master-node-max".split():
            found[name] = _below(1), "1"
        found["clone-min"] = lambda value: not _below(2)(value), "1"
    return found


def settings(scene: Scene, goal: Goal) -> Iterator[Obstacle]:
    pacemaker = scene.pacemaker
    for resource in pacemaker.resources.values():
        for name, (restricts, value) in _restrictive(scene, resource, goal).items():
            inherits = resource is resource.top and resource.own_meta.get(name) is None
            owners = resource.own_meta, *[pacemaker.rsc_defaults] * inherits
            found = (_restricting(owner, name, restricts) for owner in owners)
            if setting := next(filter(None, found), None):
                yield Meta(scene, resource, setting, value)
        nodes = nodes_of(resource, scene.outcome.now) if resource is resource.top else ()
        if goal.node and nodes and (goal.node not in nodes or resource.clone):
            yield Stickiness(scene, resource, goal)
    for name, restricts, value in (
        ("maintenance-mode", _on, "false"),
        ("stop-all-resources", _on, "false"),
        ("is-managed-default", _off, "true"),
    ):
        if setting := _restricting(pacemaker.properties, name, restricts):
            yield Property(scene, setting, value)
    if pacemaker.fencing is not False and not pacemaker.fence_devices:
        yield NoFenceDevice(scene)


def _restricting(owner: Settings, name: str, restricts: Restricts) -> Setting | None:
    """A setting with a rule may apply or not; the scheduler will tell."""
    if name not in owner:
        return None
    found = (owner.get(name), *(one for one in owner.all if one.name == name and one.conditional))
    return next((one for one in found if one and one.value and restricts(one.value)), None)


def _in_place(setting: Setting, value: str) -> Command:
    """The shells cannot choose among several settings with the same name."""
    pair = f'<nvpair id="{setting.pair.id.translate(VALUE_ESCAPES)}" value="{value}"/>'
    return sh("cibadmin --modify --xml-text {}", pair)


def _written(setting: Setting) -> str:
    return f"{setting.name}={setting.value}{' under a rule' if setting.conditional else ''}"


class Meta(Obstacle):
    kind = Kind.SETTING

    def __init__(self, scene: Scene, resource: Resource, setting: Setting, value: str) -> None:
        super().__init__(scene)
        self.resource, self.setting, self.value = resource, setting, value
        self.resources = (resource.id,)

    def lift(self, draft: Draft) -> None:
        draft.set_meta(self.resource.id, self.setting.name, self.value)

    def fact(self) -> Fact:
        resource, setting = self.resource, self.setting
        text = f"'{resource.id}' has {_written(setting)}"
        if setting.set in self.scene.pacemaker.rsc_defaults.sets:
            text = f"'{resource.id}' inherits {_written(setting)} from rsc_defaults"
        elif resource.template and setting.set in resource.template.children:
            text += f" from template '{resource.template.id}'"
        return self._fact(text, setting.span, setting.name)

    def ways(self) -> Iterator[Sequence[Way]]:
        resource, setting, value = self.resource, self.setting, self.value
        id_, name = resource.id, setting.name
        # pcs has other commands for fence devices, depending on its release.
        shell = Shell.NONE if resource.is_fencing else self.scene.shell
        own = setting.set in resource.element.children
        alone = sum(one.name == name for one in resource.own_meta.all) == 1
        # pcs only removes the setting, so that a default would apply.
        usual = shell is Shell.CRM or (own and name not in self.scene.pacemaker.rsc_defaults)
        if own and setting.pair.id and (setting.conditional or not alone):
            command = _in_place(setting, value)
        elif usual and name == "target-role":
            command = shell.start(id_)
        elif usual and name == "is-managed":
            command = shell.manage(id_)
        else:
            command = shell.set_meta(id_, name, value)
        yield self._lifting(f"set {name}={value} for '{id_}'", command)


class Stickiness(Obstacle):
    kind = Kind.STICKINESS

    def __init__(self, scene: Scene, resource: Resource, goal: Goal) -> None:
        super().__init__(scene)
        self.resource, self.goal = resource, goal
        self.resources = (resource.id,)

    def lift(self, draft: Draft) -> None:
        for one in self.resource.walk():
            draft.set_meta(one.id, STICKINESS, "0")

    def fact(self) -> Fact:
        resource = self.resource
        setting = next(filter(None, (one.meta(STICKINESS) for one in resource.walk())), None)
        nodes = nodes_of(resource, self.scene.outcome.now)
        text = f"'{resource.id}' stays {'where it runs' if nodes[1:] else f'on {nodes[0]}'}"
        if setting is None:
            return self._fact(f"{text} ({STICKINESS})", id_=STICKINESS)
        return self._fact(f"{text} ({_written(setting)})", setting.span, STICKINESS)

    def ways(self) -> Iterator[Sequence[Way]]:
        yield moving(self.scene, self.goal)


class Property(Obstacle):
    kind = Kind.PROPERTY

    def __init__(self, scene: Scene, setting: Setting, value: str) -> None:
        super().__init__(scene)
        self.setting, self.value = setting, value

    def lift(self, draft: Draft) -> None:
        draft.set_property(self.setting.name, self.value)

    def fact(self) -> Fact:
        setting = self.setting
        return self._fact(f"the cluster has {_written(setting)}", setting.span, setting.name)

    def ways(self) -> Iterator[Sequence[Way]]:
        name, properties = self.setting.name, self.scene.pacemaker.properties
        same = [one for one in properties.all if one.name == name]
        commands = [self.scene.shell.set_property(name, self.value)]
        if same[1:] or self.setting.set is not properties.sets[0] or self.setting.conditional:
            commands = [_in_place(one, self.value) for one in same if one.value != self.value]
        yield self._lifting(f"set {name}={self.value} for the whole cluster", *commands)


class NoFenceDevice(Obstacle):
    kind = Kind.NO_FENCE_DEVICE

    def lift(self, draft: Draft) -> None:
        device = {"class": "stonith", "type": "fence_dummy"}
        draft.add(draft.section("configuration/resources"), "primitive", device)

    def fact(self) -> Fact:
        switch = self.scene.pacemaker.fencing_switch
        how = f"{switch.name}={switch.value}" if switch else "stonith-enabled is true by default"
        text = f"fencing is enabled ({how}), but there is no fence device"
        return self._fact(text, switch.span if switch else None)

    def ways(self) -> Iterator[Sequence[Way]]:
        example = self.scene.shell.new_fence_device(next(iter(self.scene.hosts), "NODE"))
        yield self._lifting(f"add a fence device for each node{f': {example}' if example else ''}")


# Orders, colocations and tickets.

_KINDS = {Order: Kind.ORDER, Colocation: Kind.COLOCATION, Ticket: Kind.NEEDS_TICKET}
_DOES = {"start": "starts", "stop": "stops", "promote": "is promoted", "demote": "is demoted"}
_AFTER = {"stop": "the stop of ", "promote": "the promotion of ", "demote": "the demotion of "}


def dependencies(scene: Scene) -> Iterator[Obstacle]:
    for constraint in scene.pacemaker.constraints:
        if not isinstance(constraint, Location):
            yield Dependency(scene, constraint)
    for name in dict.fromkeys(ticket.ticket for ticket in scene.pacemaker.tickets):
        state = _state(scene.cib, name)
        granted, standby = (values.boolean(state.get(one, "")) for one in ("granted", "standby"))
        if standby or not granted:
            yield Withheld(scene, name, granted=bool(granted), standby=bool(standby))


def _state(draft: Draft, ticket: str) -> Element:
    tickets = draft.section("status/tickets")
    found = next((one for one in tickets if one.get("id") == ticket), None)
    return SubElement(tickets, "ticket_state", id=ticket) if found is None else found


def _role(member: Member) -> str:
    role = (member.role or "").lower()
    return "the promoted " if is_promoted(role) else f"the {role} " * (role not in ("", "started"))


class Dependency(Obstacle):
    def __init__(self, scene: Scene, constraint: Constraint) -> None:
        super().__init__(scene)
        self.constraint, self.kind = constraint, _KINDS[type(constraint)]
        named = (scene.pacemaker.named(member.name) for member in constraint.members())
        self.resources = tuple(dict.fromkeys(one.id for some in named for one in some))
        self.noun = constraint.kind.removeprefix("rsc_").replace("ticket", "ticket constraint")

    def lift(self, draft: Draft) -> None:
        draft.remove_constraint(self.constraint.id)

    def fact(self) -> Fact:
        one = self.constraint
        name = f"{self.noun} '{one.id}'"
        if self.kind is Kind.COLOCATION and abs(one.score or 0) < INFINITY:
            name += f" (score {one.score or 0})"
        if attribute := one.element.get("node-attribute"):
            name += f" (by the node attribute '{attribute}')"
        return self._fact(f"{name}: {self._clause()}", one.span, one.id)

    def _clause(self) -> str:
        one, which = self.constraint, self.scene.which
        names = quoted([member.name for member in one.members()], 6)
        if isinstance(one, Ticket):
            return f"ticket '{one.ticket}' is required for {names}"
        if isinstance(one, Order):
            if not (one.first and one.then):
                return f"{names} depend on each other in this sequence"
            first = one.first.role or "start"
            does = _DOES.get(one.then.role or first, "acts")
            return f"'{one.then.name}' {does} after {_AFTER.get(first, '')}{which(one.first.name)}"
        score = one.score or 0
        verb = "must" if abs(score) >= INFINITY else "should"
        verb += " not run" if score < 0 else " run"
        if not (isinstance(one, Colocation) and one.dependent and one.primary):
            return f"{names} {verb} together"
        dependent = f"{_role(one.dependent)}'{one.dependent.name}'"
        return f"{dependent} {verb} with {_role(one.primary)}{which(one.primary.name)}"

    def ways(self) -> Iterator[Sequence[Way]]:
        id_ = self.constraint.id
        text = f"if it is not needed, remove {self.noun} '{id_}'"
        yield self._lifting(text, self.scene.shell.delete_constraint(id_))


class Withheld(Obstacle):
    kind = Kind.TICKET

    def __init__(self, scene: Scene, ticket: str, *, granted: bool, standby: bool) -> None:
        super().__init__(scene)
        self.ticket, self.granted, self.standby = ticket, granted, standby

    def lift(self, draft: Draft) -> None:
        _state(draft, self.ticket).attrib.update(granted="true", standby="false")

    def fact(self) -> Fact:
        state = "is in standby" if self.granted else "is not granted to this site"
        return self._fact(f"ticket '{self.ticket}' {state}", id_=self.ticket)

    def ways(self) -> Iterator[Sequence[Way]]:
        commands = [sh("crm_ticket --ticket {} --activate", self.ticket)] * self.standby
        text = "activate the ticket"
        if not self.granted:
            commands.append(sh("crm_ticket --ticket {} --grant --force", self.ticket))
            booth = sh("booth grant -- {}", self.ticket)
            text = f"grant the ticket, but only if no other site has it (with booth: {booth})"
        yield self._lifting(text, *commands)
