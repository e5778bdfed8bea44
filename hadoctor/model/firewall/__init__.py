"""The firewall of a node: its rules as data, and their effect on the packets of a cluster.

* Packets: `packets` describes one. `corosync_traffic` and `service_traffic` list those of a cluster.
* Rules as data: `ruleset`, with `value_sets` and `value_notation`.
* Parsers for the output of the tools: `nft` and `iptables`, with the modules named after them.
* The effect on one packet: `packet_path`, `evaluate` and `passage`.
* The effect on a cluster: `obstacles`, `exposed_ports` and `closed_ports`.
* Opening a port: `managers`, `firewalld_zones`, `accept_rules` and `boot_rules`.

All of it works on text; nothing here runs a command."""
