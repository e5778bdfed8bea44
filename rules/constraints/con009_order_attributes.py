"""# CON009 order-attributes

An order has a number instead of a kind, or attributes that do not go together.

## Why

An order has a kind: Mandatory, Optional or Serialize. A number is an older, less clear form: 0 means
Optional, and **any other number, even a negative one, means Mandatory**. An Optional order applies only if
both resources start or stop at the same moment: `0:` looks like a rule, but usually has no effect. Serialize
has no direction, so `symmetrical` does not apply to it.

## When to ignore it

`0:` is correct if each side may run without the other.

## Bad

```crm
primitive db Dummy
primitive web Dummy
order db-then-web 0: db web
```

## Good

```crm
primitive db Dummy
primitive web Dummy
order db-then-web Mandatory: db web
order web-and-db Serialize: web db symmetrical=false
order implicit db web
```

## Sources
* crmsh 4.4.1; the scheduler of 2.1.5, lib/pacemaker/pcmk_sched_ordering.c
* Pacemaker 2.1.10: "Support for 'score' in rsc_order is deprecated"
"""

from hadoctor.finding import Applicability, Edit, Finding, Reach, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Order
from hadoctor.model.pacemaker.edits import fix, rename_attribute, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

WHY_BY_KIND = {
    "Optional": "the order applies only if both resources start or stop at the same moment",
    "Mandatory": "the sign is ignored: any score except 0 means Mandatory",
    "": "Pacemaker warns about scores from 2.1.10 on",
}
"""The explanation of a finding, by the unexpected kind that a score results in. The empty key is for a
score that results in the expected kind."""


@rule("CON009", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def order_attributes(pacemaker: Pacemaker) -> Findings:
    by_kind: dict[str, list[tuple[Order, Span]]] = {}
    for order in pacemaker.orders:
        score, at = _written_score(order)
        if score is not None and at is not None:
            # A score of 0 makes an order optional.
            is_zero, is_negative = order.mode == "Optional", score.startswith("-")
            if (is_zero and order.symmetrical) or (is_negative and not is_zero):
                by_kind.setdefault(order.mode, []).append((order, at))
            elif pacemaker.notation != "crm":  # In crm syntax, a score is a way to write the kind.
                by_kind.setdefault("", []).append((order, at))
        if order.mode == "Serialize" and _is_true(order.element.get("symmetrical")):
            yield Finding(
                f"symmetrical has no effect on order '{order.id}' of kind Serialize",
                order.element.place("symmetrical"),
                why="Serialize has no direction",
            )
    for mode, orders in by_kind.items():
        yield _score_finding(mode, orders)


def _score_finding(mode: str, orders: list[tuple[Order, Span]]) -> Finding:
    """Returns one finding for orders that have a score. `mode` is the unexpected kind that the score
    results in, or empty if the kind is the expected one."""
    names, places = quoted([order.id for order, _ in orders]), [at for _, at in orders]
    several = len(orders) > 1
    if mode:
        score = places[0].text
        message = f"score '{score}' makes order{'s' if several else ''} {names} {mode.lower()}"
    else:
        message = f"order{'s' if several else ''} {names} with a score instead of a kind"
    return Finding(
        message,
        places[0],
        repetition_notes(places, "this one, too"),
        why=WHY_BY_KIND[mode],
        severity=None if mode else Severity.INFO,
        fix=fix(
            "write the kind that it means" if mode == "" else f"write {mode}, which means the same",
            *(edit for order, _ in orders for edit in _edits_to_kind(order)),
            applicability=Applicability.SAFE,
        ),
    )


def _written_score(order: Order) -> tuple[str | None, Span | None]:
    """Returns the score of an order and its span, or (None, None) if it has no score. In crm syntax the
    parser has turned the score into a kind."""
    element = order.element
    if element.get("kind") is None and order.score is not None:
        return order.score_text, element.place("score")
    kind = element.attributes.get("kind")
    if kind is None or not kind.is_in_text:
        return None, None
    at = element.place("kind")
    # If the written text is not the kind itself, it is the score that the parser has turned into the kind.
    return (at.text, at) if at.text.lower() != kind.text.lower() else (None, None)


def _edits_to_kind(order: Order) -> list[Edit | None]:
    """Returns the edits that replace the score of an order with the kind that it means."""
    element = order.element
    if element.get("kind") is not None:
        return [set_value(element, "kind", order.mode)]
    return [rename_attribute(element, "score", "kind"), set_value(element, "score", order.mode)]


def _is_true(text: str | None) -> bool:
    return text is not None and values.boolean(text) is True
