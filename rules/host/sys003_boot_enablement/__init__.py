"""# SYS003 boot-enablement

After a reboot this node doesn't rejoin the cluster, or only in part.

Whether a node joins the cluster automatically after a reboot is your decision. But the services must agree: either all
of them start at boot, or none.
"""

from hadoctor.facts.node.services import Services


def is_enabled_command(services: Services) -> str:
    """Returns the command that shows which services start at boot."""
    return "systemctl is-enabled" if services.systemd else "ls /etc/rc?.d"
