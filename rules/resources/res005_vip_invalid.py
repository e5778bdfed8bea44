"""# RES005 vip-invalid

IPaddr2 rejects this virtual IP, or no host can reach it.

## Why

The agent checks its parameters only when it starts; the shell and Pacemaker accept any text. It reports a
configuration error for an address with its prefix (`10.0.0.9/24`), an invalid mask or a host name. Pacemaker
then does not run it on any node.

## When to ignore it

In an example that uses a placeholder for the address.

## Bad

```crm
primitive vip IPaddr2 params ip=10.0.0.9/24 nic=eth0
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=24 nic=eth0
primitive vip6 IPaddr2 params ip=2001:db8::9 cidr_netmask=64 nic=eth0
primitive old IPaddr2 params ip=10.0.0.8 cidr_netmask=255.255.255.0 nic=eth0:web
```

## Sources
* ocf:heartbeat:IPaddr2 and its findif.sh, resource-agents 4.12; `validate-all` of the agent
"""

import re
from collections.abc import Iterator

from hadoctor.finding import Finding, Fix, Reach, Severity
from hadoctor.model.networks import network
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.floating_addresses import (
    DOTTED_MASK,
    FloatingAddress,
    dotted_mask_length,
    floating_addresses,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting, setting_text
from hadoctor.phrase import AGENT_ERROR, must_be, too_long
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.thing import resources

MAX_LABEL = 15
"""The maximum length of an interface name, including the alias, in bytes."""
OCTETS = re.compile(r"[1-9][0-9]{0,2}(?:\.[0-9]{1,3}){3}", re.ASCII)
"""Matches an IPv4 address that is written as four decimal numbers."""
ADDRESS_CHARACTERS = re.compile(r"[0-9a-fA-F.:/]*", re.ASCII)
MASKED = re.compile(r"[$<{%]|[xX*#?]{1,3}\.|\.[xX*#?]{1,3}\Z|\A\*+\Z")
"""Matches script variables, and addresses that somebody masked before publishing the text."""
UNREACHABLE = "no other host can reach it"


@rule(
    "RES005",
    severity=Severity.ERROR,
    causes=Condition.RESOURCE_DOWN,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    traits=Trait.SAMPLE_VALUE,
)
def vip_invalid(pacemaker: Pacemaker) -> Findings:
    for address in floating_addresses(pacemaker):
        if _is_masked(address.text) or _is_masked(setting_text(address.mask)):
            continue
        if address.ip is not None and address.ip.value is not None:
            yield from _check_ip(address, address.ip)
        if address.mask is not None and setting_text(address.mask):
            yield from _check_mask(address, address.mask)
        if address.label is not None or ":" in setting_text(address.nic):
            yield from _check_interface(address)


def _is_masked(text: str) -> bool:
    return not ADDRESS_CHARACTERS.fullmatch(text) and MASKED.search(text) is not None


def _check_ip(address: FloatingAddress, ip: Setting) -> Iterator[Finding]:
    text, literal = address.text, address.literal
    _, slash, length = text.partition("/")
    if slash and length.isdecimal():
        message = f"ip '{text}' contains a prefix length, which belongs in cidr_netmask"
        yield _vip_finding(address, ip, message)
    elif literal is None or not (":" in text or OCTETS.fullmatch(text)):
        yield _vip_finding(address, ip, must_be("ip", "an IP address", text))
    elif literal.multicast or literal.unspecified or literal.loopback:
        kind = "a multicast" if literal.multicast else "an unspecified"
        kind = "a loopback" if literal.loopback else kind
        yield _vip_finding(address, ip, f"ip '{text}' is {kind} address", UNREACHABLE)
    # A network with a prefix longer than 30 has no network and broadcast address.
    elif literal.family == 4 and address.length is not None and 8 <= address.length <= 30:
        subnet = network(literal, address.length)
        name = "network" if literal == subnet.first else "broadcast"
        if literal in (subnet.first, subnet.broadcast):
            yield _vip_finding(
                address, ip, f"ip '{text}' is the {name} address of {subnet}", UNREACHABLE
            )


def _check_mask(address: FloatingAddress, mask: Setting) -> Iterator[Finding]:
    text = setting_text(mask)
    max_length = 128 if ":" in address.text else 32
    if DOTTED_MASK.fullmatch(text) and max_length == 32:
        if not dotted_mask_length(text):
            yield _vip_finding(address, mask, must_be(mask.name, "a valid netmask", text))
    elif address.length is None or not 1 <= address.length <= max_length:
        yield _vip_finding(
            address, mask, must_be(mask.name, f"a number from 1 to {max_length}", text)
        )


def _check_interface(address: FloatingAddress) -> Iterator[Finding]:
    nic, _, alias = setting_text(address.nic).partition(":")
    label = alias or setting_text(address.label)
    name = f"{nic}:{label}"
    if nic and label and len(name) > MAX_LABEL:
        setting = address.label if not alias and address.label is not None else address.nic
        assert setting is not None
        message = too_long(f"interface name '{name}'", len(name), "characters", MAX_LABEL)
        yield _vip_finding(address, setting, message)


def _vip_finding(
    address: FloatingAddress, setting: Setting, message: str, why: str = AGENT_ERROR
) -> Finding:
    return Finding(
        f"'{address.resource.id}': {message}",
        setting.at,
        why=why,
        severity=Severity.WARNING if why is UNREACHABLE else None,
        fix=_split_prefix_fix(address, setting),
        about=resources(address.resource.id),
    )


def _split_prefix_fix(address: FloatingAddress, setting: Setting) -> Fix | None:
    """Returns a fix that moves the prefix length from `ip` to `cidr_netmask`, or None if `ip` has none."""
    text, slash, length = (setting.value or "").partition("/")
    if not slash or setting.name != "ip":
        return None
    same_length = address.length is not None and length == str(address.length)
    title = f"set ip={text}" + ("" if same_length else f" and cidr_netmask={length}")
    return fix(title, set_value(setting.pair, "value", text) if same_length else None)
