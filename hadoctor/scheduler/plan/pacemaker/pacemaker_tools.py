"""Applies the everyday forms of crm_resource and crm_attribute to a draft."""

from __future__ import annotations

from collections.abc import Sequence
from getopt import GetoptError, gnu_getopt

from hadoctor.model.pcs.arguments import implied_setting
from hadoctor.scheduler.plan.pacemaker.draft import ConfigurationDraft, UnpredictableError
from hadoctor.scheduler.plan.pacemaker.operations import (
    LIFETIME_ASSUMPTION,
    SET_TAGS,
    ban_resource,
    clean_up,
    clear_constraints,
    move_resource,
    set_node_attribute,
    set_resource_attribute,
)
from hadoctor.source import Span

Options = dict[str, str]
"""The values of options, by their long names."""
_OPTIONS = {
    "crm_resource": "r:resource= N:node= H:host= f:force Q:quiet V:verbose T:timeout= :output-as="
    " M:move B:ban U:clear u:lifetime= :promoted :master C:cleanup R:refresh m:meta z:utilization"
    " p:set-parameter= d:delete-parameter= v:parameter-value= g:get-parameter= L:list l:list-raw"
    " W:locate Y:why q:query-xml a:constraints A:stack O:list-operations :wait",
    "crm_attribute": "n:name= N:node= t:type= l:lifetime= q:quiet V:verbose z:utilization"
    " v:update= D:delete G:query d:default=",
}
"""The supported options as `short:long`, with `=` if they take a value. Any other option is not
predicted."""
_CHANGING_OPTIONS = (
    "move ban clear cleanup refresh set-parameter delete-parameter update delete".split()
)
PACEMAKER_TOOLS = frozenset(_OPTIONS)
_UNKNOWN_EFFECT = "the effect of {} with these options is unknown"


def parse_options(program: str, words: Sequence[str]) -> Options:
    """Returns the options of a command; empty if it only reads."""
    table = [option.split(":") for option in _OPTIONS[program].split()]
    # In the notation of getopt, a colon follows each short option that takes a value.
    shorts = "".join(f"{short}:" if long.endswith("=") else short for short, long in table if short)
    names = {f"-{short}": f"--{long.rstrip('=')}" for short, long in table}
    try:
        parsed, operands = gnu_getopt(list(words), shorts, [long for _, long in table])
    except GetoptError:
        raise UnpredictableError(_UNKNOWN_EFFECT.format(program)) from None
    options = {names.get(name, name)[2:]: value for name, value in parsed}
    changes = options.keys() & _CHANGING_OPTIONS
    if operands or len(changes) > 1:
        raise UnpredictableError(_UNKNOWN_EFFECT.format(program))
    return options if changes else {}


def apply_tool(draft: ConfigurationDraft, program: str, options: Options, at: Span) -> None:
    if not (_apply_crm_resource if program == "crm_resource" else _apply_crm_attribute)(
        draft, options, at
    ):
        raise UnpredictableError(_UNKNOWN_EFFECT.format(program))


def _apply_crm_resource(draft: ConfigurationDraft, options: Options, at: Span) -> bool:
    """Applies a command of crm_resource. Returns False if its effect is unknown."""
    name, node = options.get("resource", ""), options.get("node") or options.get("host", "")
    promoted = "promoted" in options or "master" in options
    if "lifetime" in options:
        draft.simulation.assumed.append(LIFETIME_ASSUMPTION)
    if "cleanup" in options or "refresh" in options:
        clean_up(draft, name, node, at)
    elif not name or ("set-parameter" in options and not options.get("parameter-value")):
        return False
    elif "move" in options:
        move_resource(draft, name, node, at, promoted=promoted, force="force" in options)
    elif "ban" in options:
        ban_resource(draft, name, node, at, promoted=promoted)
    elif "clear" in options:
        clear_constraints(draft, name, node, at)
    else:
        kind = next((option for option in ("meta", "utilization") if option in options), "param")
        key = options.get("set-parameter") or options.get("delete-parameter", "")
        value = options["parameter-value"] if "set-parameter" in options else ""
        set_resource_attribute(draft, name, kind, key, value, at)
    return True


def _apply_crm_attribute(draft: ConfigurationDraft, options: Options, at: Span) -> bool:
    """Applies a command of crm_attribute. Returns False if its effect is unknown."""
    name, value = options.get("name", ""), options.get("update", "")
    for_node = not {"node", "utilization"}.isdisjoint(options)
    section = (
        options.get("lifetime") or options.get("type") or ("nodes" if for_node else "crm_config")
    )
    # Pacemaker calculates a value such as `value++` or `value+=2` from the old one, which is not predicted.
    if not name or not (value or "delete" in options) or "++" in value or "+=" in value:
        return False
    if section in ("nodes", "forever"):
        tag = SET_TAGS["utilization" if "utilization" in options else "param"]
        set_node_attribute(draft, options.get("node", "").split(), name, value, at, tag)
    elif section == "crm_config":
        with draft.command(at) as cib:
            crm_config, attributes = cib.section(section), {"id": "cib-bootstrap-options"}
            matching_sets = (
                child
                for child in crm_config.children
                if any(pair.get("name") == name for pair in child.children)
            )
            nvset = next(matching_sets, None) or cib.find(attributes["id"])
            nvset = nvset or cib.add(crm_config, "cluster_property_set", at, attributes)
            cib.set_pairs(nvset, [implied_setting(name, value, at)])
        draft.commit(at)
    else:
        return False
    return True
