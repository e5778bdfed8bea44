"""Evaluates the firewall rules of a node for one packet.

Every base chain on the packet's path must accept it. Each chain is evaluated only once per packet: the
result depends only on the packet, so later jumps to the chain reuse it. If it is uncertain whether a rule
applies, both cases are followed; if they end the same way, the uncertainty does not matter."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.firewall.packet_path import (
    CONNTRACK_PRIORITY,
    PathStep,
    field_values,
    path_steps,
)
from hadoctor.model.firewall.packets import (
    ConnectionState,
    Packet,
)
from hadoctor.model.firewall.ruleset import (
    Action,
    Chain,
    FieldValues,
    FirewallRule,
    PacketField,
    RuleCondition,
    RuleSet,
    Table,
    UncertainCondition,
    Verb,
    VerdictMap,
)

_MAX_JUMP_DEPTH = 64
"""The maximum number of nested jumps that are followed; the kernel allows 16 (NFT_JUMP_STACK_SIZE)."""
_UNKNOWN_FIELD_REASONS = {
    PacketField.SPORT: "its source port is unknown",
    PacketField.IIF: "its interface is unknown",
    PacketField.OIF: "its interface is unknown",
    PacketField.STATE: "it is uncertain whether the connection is tracked",
    PacketField.SYMMETRIC_ROUTE: "the return route is unknown",
}
_MAY_NOT_APPLY = "it is uncertain whether it applies"
"""The reason for an uncertain verdict if no more specific one is known."""


class Allowed(NamedTuple):
    rule: FirewallRule | None
    """The rule or policy that accepts the packet; None if no chain is on its path."""


class Blocked(NamedTuple):
    rule: FirewallRule
    """The rule or policy that drops or rejects the packet."""


class Undecided(NamedTuple):
    rule: FirewallRule | None
    """The rule that makes the verdict uncertain."""
    why: str


Verdict = Allowed | Blocked | Undecided


class _ChainResult(NamedTuple):
    """The possible results of a chain for a packet, each with the first rule that leads to it."""

    accepts: FirewallRule | None = None
    """The first rule that may accept the packet."""
    drops: FirewallRule | None = None
    """The first rule that may drop the packet."""
    unknown: tuple[FirewallRule, str] | None = None
    """The first rule whose effect cannot be evaluated, with the reason."""
    falls_through: bool = False
    """Whether the packet can reach the end of the chain, or return from it."""
    uncertain_match: tuple[FirewallRule, str] | None = None
    """The first rule that may or may not apply, with the reason, if that can make a difference."""
    untracks: bool | None = False
    """Whether the chain disables connection tracking for the packet; None if uncertain."""


def verdict(ruleset: RuleSet, packet: Packet) -> Verdict:
    """Returns whether the rules allow or block the packet, or why that is uncertain."""
    allowed: FirewallRule | None = None
    undecided: Undecided | None = None
    for _, chain_verdict in chain_verdicts(ruleset, packet):
        if isinstance(chain_verdict, Blocked):
            return chain_verdict
        if isinstance(chain_verdict, Undecided):
            undecided = undecided or chain_verdict
        elif chain_verdict.rule and (
            allowed is None or (chain_verdict.rule.number and not allowed.number)
        ):
            # Prefer a rule that matches the packet to the policy of a chain, which has the number 0: the
            # rule is more informative.
            allowed = chain_verdict.rule
    if undecided is None and ruleset.why_incomplete:
        return Undecided(None, ruleset.why_incomplete[0])
    return undecided or Allowed(allowed)


def chain_verdicts(ruleset: RuleSet, packet: Packet) -> Iterator[tuple[PathStep, Verdict]]:
    """Yields each base chain on the packet's path with its verdict, including the chains after one that
    blocks."""
    for step, result in _chain_results(ruleset, packet):
        yield step, _chain_verdict(step, result)


def untracked(ruleset: RuleSet, packet: Packet) -> bool | None:
    """Returns whether a rule disables connection tracking for the packet, so that nothing counts as a reply
    to it."""
    is_untracked: bool | None = False
    for step, result in _chain_results(ruleset, packet):
        is_untracked = _uncertain_or(is_untracked, _untracks(step, result), True)
    return is_untracked


def _chain_results(ruleset: RuleSet, packet: Packet) -> Iterator[tuple[PathStep, _ChainResult]]:
    """Yields each base chain that sees the packet, with the result of evaluating it."""
    is_untracked: bool | None = False
    for step in path_steps(ruleset, packet):
        if step.chain.kind == "nat" and packet.state is ConnectionState.ESTABLISHED:
            # Only the first packet of a connection goes through these chains.
            continue
        result = _TableEvaluator(step.table, field_values(packet, step, is_untracked)).chain(
            step.chain.name, 0
        )
        yield step, result
        is_untracked = _uncertain_or(is_untracked, _untracks(step, result), True)


def _untracks(step: PathStep, result: _ChainResult) -> bool | None:
    """Returns whether the chain disables connection tracking for the packet; None if uncertain. A chain can
    only do so if it runs before the connection is looked up."""
    return result.untracks if step.chain.priority < CONNTRACK_PRIORITY else False


def _chain_verdict(step: PathStep, result: _ChainResult) -> Verdict:
    """Returns the verdict of a base chain. Its policy decides about a packet that reaches its end."""
    policy = _policy_rule(step)
    accepts, drops = result.accepts, result.drops
    if result.falls_through and step.chain.policy is Verb.DROP:
        drops = drops or policy
    elif result.falls_through:
        accepts = accepts or policy
    if result.unknown:
        return Undecided(*result.unknown)
    # A drop is not certain if the chain may also accept the packet, or may not see it at all.
    if drops and (accepts or not step.is_certain):
        rule, why = result.uncertain_match or (drops, step.why_uncertain or _MAY_NOT_APPLY)
        return Undecided(rule, why)
    return Blocked(drops) if drops else Allowed(accepts)


def _policy_rule(step: PathStep) -> FirewallRule:
    """Returns the policy of a base chain as a rule without conditions."""
    word = "drop" if step.chain.policy is Verb.DROP else "accept"
    action = Action(step.chain.policy)
    return FirewallRule(f"policy {word}", (), action, step.table.label, step.chain.name)


_NO_MATCH = _ChainResult(falls_through=True)
"""The result of a chain without a matching rule."""


class _TableEvaluator:
    """The chains of one table, evaluated for one packet."""

    def __init__(self, table: Table, packet: FieldValues) -> None:
        self._chains, self._packet = table.chains, packet
        # The cached result of each chain, by name; None while the chain is being evaluated.
        self._chain_cache: dict[str, _ChainResult | None] = {}

    def chain(self, name: str, depth: int) -> _ChainResult:
        """Returns the result of the named chain. While a chain is being evaluated, its cache entry is None,
        which reveals loops."""
        if name not in self._chain_cache:
            self._chain_cache[name] = None
            before = self._packet
            result = self._evaluate_rules(self._chains[name], depth)
            if self._packet is not before:
                # A rule has disabled connection tracking, so a later jump to this chain sees another state
                # and can end differently. The result is not cached.
                del self._chain_cache[name]
                return result
            self._chain_cache[name] = result
        return self._chain_cache[name] or _ChainResult()

    def _evaluate_rules(self, chain: Chain, depth: int) -> _ChainResult:
        """Evaluates the rules of a chain in order, until one certainly leaves the chain."""
        result = _ChainResult()
        for rule in chain.rules:
            applies, why = self._applies(rule)
            if applies is False:
                continue
            certain = bool(applies)
            if rule.untrack and result.untracks is not True:
                result = result._replace(untracks=True if certain else None)
                # Below the base chain (depth 0), the jump that led here may itself have been uncertain.
                self._untrack(certain and depth == 0)
            if isinstance(rule.action, VerdictMap):
                result, stopped = self._apply_verdict_map(
                    result, rule, rule.action, certain, why, depth
                )
            else:
                result, stopped = self._apply_action(result, rule, rule.action, certain, why, depth)
            if stopped:
                return result
        return result._replace(falls_through=True)

    def _untrack(self, certain: bool) -> None:
        """Marks the packet as untracked, or its state as unknown if not `certain`. Drops the cached
        results, which are for the old state."""
        before = self._packet[PacketField.STATE]
        state = "untracked" if certain else None
        if before not in (state, "untracked"):
            self._packet = {**self._packet, PacketField.STATE: state}
            # The None entries stay: they mark the chains that are still being evaluated.
            self._chain_cache = {
                name: None for name, result in self._chain_cache.items() if result is None
            }

    def _applies(self, rule: FirewallRule) -> tuple[bool | None, str]:
        """Returns whether the rule applies to the packet: False if a condition fails, or None and the
        reason if a condition is uncertain."""
        why = ""
        for condition in rule.conditions:
            holds = condition.holds(self._packet)
            if holds is False:
                return False, ""
            if holds is None and not why:
                why = self._why_uncertain(condition)
        return (None, why) if why else (True, "")

    def _why_uncertain(self, condition: RuleCondition) -> str:
        if isinstance(condition, UncertainCondition):
            return condition.why
        return self._why_field_unknown(condition.fields)

    def _why_field_unknown(self, fields: tuple[PacketField, ...]) -> str:
        """Returns the reason for an uncertain match, based on the first of `fields` that is unknown for
        this packet."""
        missing = next(
            (field for field in fields if self._packet[field] is None), PacketField.SPORT
        )
        return _UNKNOWN_FIELD_REASONS.get(missing, "the packet is not fully known")

    def _apply_verdict_map(
        self,
        result: _ChainResult,
        rule: FirewallRule,
        verdict_map: VerdictMap,
        certain: bool,
        why: str,
        depth: int,
    ) -> tuple[_ChainResult, bool]:
        """Applies a verdict map. Returns the updated result, and whether evaluation certainly leaves the
        chain."""
        if verdict_map.why_uncertain:
            certain, why = False, why or verdict_map.why_uncertain
        for element, action in verdict_map.entries:
            matches = verdict_map.matches(element, self._packet)
            if matches is False:
                continue
            entry_certain = certain and matches is True
            reason = why or ("" if matches else self._why_field_unknown(verdict_map.fields))
            result, stopped = self._apply_action(result, rule, action, entry_certain, reason, depth)
            if stopped or matches is True:
                return result, stopped
        if verdict_map.otherwise is None:
            return result, False
        return self._apply_action(result, rule, verdict_map.otherwise, certain, why, depth)

    def _apply_action(
        self,
        result: _ChainResult,
        rule: FirewallRule,
        action: Action,
        certain: bool,
        why: str,
        depth: int,
    ) -> tuple[_ChainResult, bool]:
        """Applies the action of one rule. Returns the updated result, and whether evaluation certainly
        leaves the chain.

        `certain` is false if the rule may not apply; `why` then gives the reason."""
        if action.verb is Verb.NEXT:
            return result, False
        action_result = _ChainResult()
        if action.verb in (Verb.JUMP, Verb.GOTO):
            action_result = self._jump(rule, action.target, depth)
            if action_result == _NO_MATCH and action.verb is Verb.JUMP:
                return result, False
        elif action.verb is Verb.ACCEPT:
            action_result = _ChainResult(accepts=rule)
        elif action.verb is Verb.DROP:
            action_result = _ChainResult(drops=rule)
        elif action.verb is Verb.UNKNOWN:
            action_result = _ChainResult(unknown=(rule, action.target))
        # The packet leaves without a verdict on `return`, and after a `goto` whose target gives none.
        leaves = action.verb is Verb.RETURN or (
            action.verb is Verb.GOTO and action_result.falls_through
        )
        result = _ChainResult(
            accepts=result.accepts or action_result.accepts,
            drops=result.drops or action_result.drops,
            unknown=result.unknown or action_result.unknown,
            falls_through=result.falls_through or leaves,
            uncertain_match=result.uncertain_match
            or action_result.uncertain_match
            or (None if certain else (rule, why)),
            untracks=_uncertain_or(result.untracks, action_result.untracks, certain),
        )
        # Only a `jump` whose target may give no verdict comes back to the next rule of this chain.
        return result, certain and not (action.verb is Verb.JUMP and action_result.falls_through)

    def _jump(self, rule: FirewallRule, target: str, depth: int) -> _ChainResult:
        """Returns the result of the chain `target`, to which `rule` jumps; an unknown result if the jump
        cannot be followed."""
        why = ""
        if target not in self._chains:
            why = f"there is no chain '{target}'"
        # An entry of None marks a chain that is still being evaluated.
        elif target in self._chain_cache and self._chain_cache[target] is None:
            why = f"the chains form a loop at '{target}'"
        elif depth >= _MAX_JUMP_DEPTH:
            why = "there are too many nested jumps"
        if why:
            return _ChainResult(unknown=(rule, why))
        return self.chain(target, depth + 1)


def _uncertain_or(before: bool | None, inner: bool | None, certain: bool) -> bool | None:
    """Returns `before or inner` in three-valued logic, where None means uncertain. If not `certain`, a true
    `inner` counts as uncertain."""
    if before is True or (inner is True and certain):
        return True
    return False if before is False and inner is False else None
