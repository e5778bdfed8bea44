"""Compares two snapshots: of two nodes, or of one node on two days.

* `items` flattens a snapshot into labelled items, and `differences` finds those that differ.
* `relevance` orders the differences by their relevance to a symptom.
* `healthy_nodes` compares a faulty node with its peers, and `saved_facts` a node with its own past.

A comparison covers the facts that rules use, and also kernel settings, routes, mounts, packages and the files
of resources. It leaves out counters, logs, secrets, the order of lines and of firewall rules, and anything
that moves with a resource.
"""
