"""Procedures that install packages, or that are about a program which the lab does not have."""

from .case import Case
from .host import CHRONY, RELOAD, UNITS, VIRTUAL

_READ_ONLY = "[Service]\\nExecStart=\\nExecStart=!/usr/sbin/chronyd -x\\n"
"""No node may set the clock."""
_JAIL = "[sshd]\\nbackend=systemd\\nbanaction=nftables-allports\\nprotocol=udp\\n"
_DHCP = "-p 0 -i eth1 -F 10.10.1.1,10.10.1.1 --no-ping --leasefile-ro"
CASES = (
    Case(
        "plan.planners.clock.start_time_service",
        "install an NTP service on every node",
        f"{VIRTUAL}; cp {CHRONY} /run; dpkg -P --force-depends chrony;"
        f" printf '{_READ_ONLY}' >> {UNITS}/chrony.service.d/lab.conf; {RELOAD}",
        # The package's own time servers are on the internet.
        told={"tracking": f"cp /run/chrony.conf {CHRONY}; systemctl restart chrony"},
        check="chronyc waitsync 20 0 0 1",
        packages=("chrony",),
    ),
    Case(
        "plan.planners.firewall_procedures.rule_procedure",
        "allow cluster traffic",
        f"mkdir /etc/fail2ban; printf '{_JAIL}' > /etc/fail2ban/jail.local;"
        " apt-get install fail2ban python3-systemd;"
        " until fail2ban-client set sshd banip 10.10.1.2; do sleep 0.5; done",
        told={"ignoreip": "echo ignoreip=10.10.0.0/16 >> /etc/fail2ban/jail.local"},
        fails=("hadoctor",),
        check="fail2ban-client get sshd ignoreip | grep 10.10.0.0",
        packages=("fail2ban", "python3-systemd"),
    ),
    Case(
        "plan.planners.firewall_procedures.rule_procedure",
        "allow cluster traffic",
        "mkdir /etc/crowdsec; echo '# offline' > /etc/crowdsec/online_api_credentials.yaml;"
        " apt-get install crowdsec; apt-get install crowdsec-firewall-bouncer;"
        " cscli decisions add --ip 10.10.1.2",
        fails=("hadoctor",),
        packages=("crowdsec", "crowdsec-firewall-bouncer"),
    ),
    Case(
        "plan.planners.network.make_addresses_static",
        "make 10.10.1.1 on eth1 a fixed address",
        "apt-get install network-manager dnsmasq-base;"
        f" scp /usr/sbin/dnsmasq n2:/run; ssh n2 /run/dnsmasq {_DHCP}; nmcli device set eth1 managed yes;"
        " nmcli connection add type ethernet con-name ring ifname eth1; nmcli connection up ring",
        ("nmcli",),
        {"CONNECTION": "ring"},
        packages=("network-manager", "dnsmasq-base"),
    ),
    Case(
        "plan.planners.missing_nodes.find_missing_nodes",
        "find out why n2 is missing",
        "apt-get install tcpdump; ssh root@n2 systemctl stop corosync",
        told={"status corosync": "ssh root@n2 systemctl start corosync"},
        fails=("status corosync", "hadoctor"),
        peers=("processes",),
        packages=("tcpdump",),
    ),
)
