"""Builds the input with which a fence agent reports the status of a plug. Also runs under Python 3.6.

A mistake here reboots a node: an agent's default action is `reboot`, and of two `action` lines the last
wins. Agents also paste values into commands without quoting them. So names and values are both limited."""

from __future__ import annotations

import re
from collections.abc import Mapping

from hadoctor.facts import Missing, Unknown

_WORD = r"[\w\[/][\w.:%@/+\[\]-]*"
"""One argument of a command, and not an option."""
_TEXT = r".*"
"""For values that the agent quotes, or puts in no command."""


def _words(names: str) -> dict[str, str]:
    return dict.fromkeys(names.split(), _WORD)


def _texts(names: str) -> dict[str, str]:
    return dict.fromkeys(names.split(), _TEXT)


_COMMON = _words("nodename plug login_timeout shell_timeout power_timeout disable_timeout")
_LOGIN = {**_COMMON, **_texts("username password"), **_words("password_script")}
_HOST = {**_LOGIN, **_words("ip ipport inet4_only inet6_only")}
_HTTPS = {**_HOST, **_words("ssl ssl_secure ssl_insecure notls")}
_IPMI = {
    **_HOST,
    **_words("auth cipher hexadecimal_kg lanplus privlvl target port_as_ip"),
    **_words("ipmitool_path ipmitool_timeout use_sudo sudo_path"),
}
AGENTS = {
    "fence_ipmilan": _IPMI,
    "fence_ipmilanplus": _IPMI,
    "fence_idrac": _IPMI,
    "fence_ilo3": _IPMI,
    "fence_ilo4": _IPMI,
    "fence_ilo5": _IPMI,
    "fence_imm": _IPMI,
    "fence_redfish": {**_HTTPS, **_words("redfish_uri systems_uri port_as_ip")},
    "fence_vmware_rest": {**_HTTPS, **_words("api_path"), **_texts("plug filter")},
    "fence_vmware_soap": {**_HTTPS, **_texts("plug")},
    "fence_virsh": {
        **_HOST,
        **_words("username identity_file ssh ssh_path use_sudo sudo_path missing_as_off"),
    },
    "fence_apc_snmp": {
        **_HOST,
        **_words("snmp_version snmp_auth_prot snmp_priv_prot snmp_sec_level"),
        **_words("snmp_priv_passwd_script"),
        **_texts("community snmp_priv_passwd"),
    },
    "fence_aws": {**_COMMON, **_words("region"), **_texts("access_key secret_key filter")},
    "fence_azure_arm": {
        **_LOGIN,
        **_words("tenantId subscriptionId msi cloud"),
        **_texts("resourceGroup"),
    },
    "fence_gce": {
        **_COMMON,
        **_words("zone project serviceaccount proxyhost proxyport apitimeout"),
        **_texts("plugzonemap"),
    },
}
"""The agents whose `status` only reads, each with the pattern of every parameter that it may get."""
OLD_NAMES = {
    "ipaddr": "ip",
    "login": "username",
    "passwd": "password",
    "passwd_script": "password_script",
    "port": "plug",
    "secure": "ssh",
    "sudo": "use_sudo",
}
_LEFT_OUT = re.compile(
    "action|option|pcmk_.*|nodename|plug"
    "|method|delay|power_wait|retry_on|stonith_status_sleep|skip_os_shutdown|priority|separator"
    "|retries|retrysleep|quiet|verbose|verbose_level|debug|debug_file"
)
"""What hadoctor sets itself, and what is only about switching, repeating or logging."""
_DEFAULTS = {"disable_timeout": "true"}
"""Under the fencer, an agent's own timeouts are off unless the device says otherwise."""


def status_input(
    agent: str, parameters: Mapping[str, str], node: str, plug: str
) -> bytes | Unknown:
    """Returns the agent's whole input, or why it must not be called. `plug` is empty if it gets none."""
    if agent not in AGENTS:
        return _refused(f"hadoctor has no safe test for {agent}")
    values = {"nodename": node, "plug": plug} if plug else {"nodename": node}
    for written, value in parameters.items():
        name = OLD_NAMES.get(written, written.replace("-", "_"))
        if _LEFT_OUT.fullmatch(name):
            continue
        if name not in AGENTS[agent]:
            return _refused(f"hadoctor has no safe test with the parameter {written!r}")
        if values.setdefault(name, value) != value:
            return _refused(f"'{name}' is set twice, under different names")
    lines = ["action=status\n"]
    for name, value in {**_DEFAULTS, **values}.items():
        if not (value.isprintable() and re.fullmatch(AGENTS[agent][name], value)):
            return _refused(f"the value of '{name}' is empty or has unusual characters")
        lines.append(f"{name}={value}\n")
    return "".join(lines).encode()


def _refused(why: str) -> Unknown:
    return Unknown(why, Missing.NOT_SUPPORTED)
