"""Obstacles in meta attributes and cluster properties."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from hadoctor.command import Command, sh
from hadoctor.facts.node.fencing_setup import fencing_setup
from hadoctor.facts.node.shell import Shell
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.resources import UNPROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.settings import AttributeSets, Setting
from hadoctor.phrase import after_probe
from hadoctor.scheduler.why.answer import Factor, FactorKind, Goal
from hadoctor.scheduler.why.goals import nodes_of
from hadoctor.scheduler.why.obstacles import Obstacle, RemedyOption
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft
from hadoctor.scheduler.why.obstacles.cluster_view import ClusterView
from hadoctor.scheduler.why.obstacles.locations import move_options
from hadoctor.syntax.xml_output import VALUE_ESCAPES

STICKINESS = "resource-stickiness"
ValueTest = Callable[[str], bool]


def _is_true(value: str) -> bool:
    return values.boolean(value) is True


def _is_false(value: str) -> bool:
    return values.boolean(value) is False


def _less_than(least: int) -> ValueTest:
    return lambda value: (values.integer(value) or 0) < least


def _restrictions(
    cluster: ClusterView, resource: Resource, goal: Goal
) -> dict[str, tuple[ValueTest, str]]:
    """Maps each meta attribute to a test for its restrictive values, and to the value that lifts the
    restriction."""
    restrictions: dict[str, tuple[ValueTest, str]] = {
        "target-role": (lambda value: value.lower() in ("stopped", *UNPROMOTED_ROLES), "Started"),
        "is-managed": (_is_false, "true"),
        "maintenance": (_is_true, "false"),
        "multiple-active": (lambda value: value in ("block", "stop_only"), "stop_start"),
    }
    if resource.clone is resource:
        node_count = len(cluster.hosts)
        restrictions["clone-max"] = _less_than(node_count), str(node_count)
        limits = "clone-node-max promoted-max promoted-node-max master-max master-node-max"
        for name in limits.split():
            restrictions[name] = _less_than(1), "1"
        restrictions["clone-min"] = lambda value: not _less_than(2)(value), "1"
    return restrictions


def setting_obstacles(cluster: ClusterView, goal: Goal) -> Iterator[Obstacle]:
    pacemaker = cluster.pacemaker
    for resource in pacemaker.resources.values():
        for name, (restricts, value) in _restrictions(cluster, resource, goal).items():
            inherits = resource is resource.outermost and resource.own_meta.get(name) is None
            owners = [resource.own_meta]
            if inherits:
                owners.append(pacemaker.rsc_defaults)
            candidates = (_find_restrictive(owner, name, restricts) for owner in owners)
            if setting := next(filter(None, candidates), None):
                yield MetaObstacle(cluster, resource, setting, value)
        nodes = nodes_of(resource, cluster.outcome.now) if resource is resource.outermost else ()
        if goal.node and nodes and (goal.node not in nodes or resource.clone):
            yield Stickiness(cluster, resource, goal)
    for name, restricts, value in (
        ("maintenance-mode", _is_true, "false"),
        ("stop-all-resources", _is_true, "false"),
        ("is-managed-default", _is_false, "true"),
    ):
        if setting := _find_restrictive(pacemaker.properties, name, restricts):
            yield PropertyObstacle(cluster, setting, value)
    if pacemaker.is_fencing_enabled is not False and not pacemaker.fence_devices:
        yield NoFenceDevice(cluster)


def _find_restrictive(owner: AttributeSets, name: str, restricts: ValueTest) -> Setting | None:
    """Returns a setting with a restrictive value, if there is one.

    This includes settings with a rule; the scheduler will tell whether they apply."""
    if name not in owner:
        return None
    candidates = (
        owner.get(name),
        *(setting for setting in owner.all if setting.name == name and setting.conditional),
    )
    return next(
        (
            setting
            for setting in candidates
            if setting and setting.value and restricts(setting.value)
        ),
        None,
    )


def _modify_command(setting: Setting, value: str) -> Command:
    """Returns the cibadmin command that changes this very `nvpair`.

    The shells cannot choose among several settings with the same name."""
    pair = f'<nvpair id="{setting.pair.id.translate(VALUE_ESCAPES)}" value="{value}"/>'
    return sh("cibadmin --modify --xml-text {}", pair)


def _with_precaution(text: str, name: str) -> str:
    """Returns the step that lifts a setting, with a check if the setting allowed moving services by hand."""
    return after_probe(f"{text},") if name.startswith(("maintenance", "is-managed")) else text


def _format_setting(setting: Setting) -> str:
    return f"{setting.name}={setting.value}{' under a rule' if setting.conditional else ''}"


class MetaObstacle(Obstacle):
    """A meta attribute that restricts a resource. `value` is the value that lifts the restriction."""

    kind = FactorKind.SETTING

    def __init__(
        self, cluster: ClusterView, resource: Resource, setting: Setting, value: str
    ) -> None:
        super().__init__(cluster)
        self.resource, self.setting, self.value = resource, setting, value
        self.resources = (resource.id,)

    def lift(self, draft: CibDraft) -> None:
        draft.set_meta(self.resource.id, self.setting.name, self.value)

    def as_factor(self) -> Factor:
        resource, setting = self.resource, self.setting
        text = f"'{resource.id}' has {_format_setting(setting)}"
        if setting.set in self.cluster.pacemaker.rsc_defaults.sets:
            text = f"'{resource.id}' inherits {_format_setting(setting)} from rsc_defaults"
        elif resource.template and setting.set in resource.template.children:
            text += f" from template '{resource.template.id}'"
        return self._factor(text, setting.span, setting.name)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        resource, setting, value = self.resource, self.setting, self.value
        id_, name = resource.id, setting.name
        # pcs has other commands for fence devices, depending on its release.
        shell = Shell.NONE if resource.is_fencing else self.cluster.shell
        is_own = setting.set in resource.element.children
        alone = sum(other.name == name for other in resource.own_meta.all) == 1
        # The shells have commands to start and to manage a resource. Those of pcs only remove the
        # resource's own setting, so they do not help if the setting is inherited, or if a default would
        # apply instead.
        has_shortcut = shell is Shell.CRM or (
            is_own and name not in self.cluster.pacemaker.rsc_defaults
        )
        if is_own and setting.pair.id and (setting.conditional or not alone):
            command = _modify_command(setting, value)
        elif has_shortcut and name == "target-role":
            command = shell.start(id_)
        elif has_shortcut and name == "is-managed":
            command = shell.manage(id_)
        else:
            command = shell.set_meta(id_, name, value)
        yield self._lifting_option(
            _with_precaution(f"set {name}={value} for '{id_}'", name), command
        )


class Stickiness(Obstacle):
    """The stickiness that keeps a resource on the nodes where it runs."""

    kind = FactorKind.STICKINESS

    def __init__(self, cluster: ClusterView, resource: Resource, goal: Goal) -> None:
        super().__init__(cluster)
        self.resource, self.goal = resource, goal
        self.resources = (resource.id,)

    def lift(self, draft: CibDraft) -> None:
        for member in self.resource.walk():
            draft.set_meta(member.id, STICKINESS, "0")

    def as_factor(self) -> Factor:
        resource = self.resource
        setting = next(filter(None, (member.meta(STICKINESS) for member in resource.walk())), None)
        nodes = nodes_of(resource, self.cluster.outcome.now)
        text = f"'{resource.id}' stays {'where it runs' if nodes[1:] else f'on {nodes[0]}'}"
        if setting is None:
            return self._factor(f"{text} ({STICKINESS})", id_=STICKINESS)
        return self._factor(f"{text} ({_format_setting(setting)})", setting.span, STICKINESS)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        yield move_options(self.cluster, self.goal)


class PropertyObstacle(Obstacle):
    """A cluster property that restricts all resources. `value` is the value that lifts the restriction."""

    kind = FactorKind.PROPERTY

    def __init__(self, cluster: ClusterView, setting: Setting, value: str) -> None:
        super().__init__(cluster)
        self.setting, self.value = setting, value

    def lift(self, draft: CibDraft) -> None:
        draft.set_property(self.setting.name, self.value)

    def as_factor(self) -> Factor:
        setting = self.setting
        return self._factor(
            f"the cluster has {_format_setting(setting)}", setting.span, setting.name
        )

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        name, properties = self.setting.name, self.cluster.pacemaker.properties
        same_name = [setting for setting in properties.all if setting.name == name]
        commands = [self.cluster.shell.set_property(name, self.value)]
        # The shell's command is reliable only for a single setting without a rule in the first set.
        if same_name[1:] or self.setting.set is not properties.sets[0] or self.setting.conditional:
            commands = [
                _modify_command(setting, self.value)
                for setting in same_name
                if setting.value != self.value
            ]
        yield self._lifting_option(
            _with_precaution(f"set {name}={self.value} for the whole cluster", name), *commands
        )


class NoFenceDevice(Obstacle):
    """The lack of any fence device while fencing is enabled."""

    kind = FactorKind.NO_FENCE_DEVICE

    def lift(self, draft: CibDraft) -> None:
        device = {"class": "stonith", "type": "fence_dummy"}
        draft.add(draft.section("configuration/resources"), "primitive", device)

    def as_factor(self) -> Factor:
        switch = self.cluster.pacemaker.fencing_enabled_setting
        how = f"{switch.name}={switch.value}" if switch else "stonith-enabled is true by default"
        text = f"fencing is enabled ({how}), but there is no fence device"
        return self._factor(text, switch.span if switch else None)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        setup = fencing_setup(self.cluster.shell, self.cluster.pacemaker, None)
        example = setup.new_device(next(iter(self.cluster.hosts), "NODE"))
        yield self._lifting_option("add a fence device for each node, for example", example)
