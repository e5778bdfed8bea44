"""# FW012 blocked-after-reboot

The file with the firewall rules blocks the cluster, but the active rules don't.

## Why

Someone has added a rule manually, but not to the file that is loaded at boot. The cluster works until the next reboot.

## When to ignore it

If a script adds the rules of the cluster after the service has started.

## Bad

```corosync two-nodes
totem {
    version: 2
    transport: udpu
}
```
```facts
{"BootFirewall": {"unit": "netfilter-persistent", "files": ["/etc/iptables/rules.v4"], "firewall": {
  "iptables": "*filter\\n:INPUT DROP [0:0]\\n-A INPUT -i lo -j ACCEPT\\nCOMMIT\\n"
}}}
```
```iptables
*filter
:INPUT DROP [0:0]
-A INPUT -i lo -j ACCEPT
-A INPUT -s 10.0.0.2/32 -p udp -j ACCEPT
COMMIT
```

## Good

```corosync two-nodes
totem {
    version: 2
    transport: udpu
}
```
```facts
{"BootFirewall": {"unit": "netfilter-persistent", "files": ["/etc/iptables/rules.v4"], "firewall": {
  "iptables": "*filter\\n:INPUT DROP [0:0]\\n-A INPUT -i lo -j ACCEPT\\n-A INPUT -s 10.0.0.2/32 -p udp -j ACCEPT\\nCOMMIT\\n"
}}}
```
```iptables
*filter
:INPUT DROP [0:0]
-A INPUT -i lo -j ACCEPT
-A INPUT -s 10.0.0.2/32 -p udp -j ACCEPT
COMMIT
```

## Sources

* iptables-restore(8), nft(8)
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import BootFirewall
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.obstacles import obstacles_after_reboot
from hadoctor.rule import Condition, Findings, rule

from .._packets import obstacle_message


@rule("FW012", severity=Severity.WARNING, finds=Condition.CUT_OFF_AT_BOOT)
def blocked_after_reboot(
    corosync: Corosync, firewall: FirewallContext, boot: BootFirewall | Unknown
) -> Findings:
    if isinstance(boot, Unknown) or isinstance(firewall.host, Unknown):
        return  # Some firewalls load no file at boot. FW001 reports unknown addresses of this node.
    for obstacle in obstacles_after_reboot(
        firewall.rules, boot.firewall.rules(), corosync, firewall.host
    ):
        yield Finding(
            f"after a reboot {obstacle_message(obstacle)}",
            evidence(" and ".join(boot.files), obstacle.text),
            why=f"at boot, {boot.unit} loads rules that differ from the active ones",
            fix=guided("add the missing rule to that file"),
            data=obstacle,
        )
