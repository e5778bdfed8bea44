"""The firewall of a node: its rules as data, and their effect on the packets of a cluster.

* `packets`: the packets that a cluster sends and receives.
* `ruleset`: tables, chains and rules as data.
* `nft`, `nft_match` and `iptables`: parsers for the output of these tools.
* `evaluate`: what the rules do with one packet.
* `obstacles`: what the verdicts mean for a cluster.
* `managers`: which tool manages the rules, and how to open a port with it.

All of it works on text; nothing here runs a command."""
