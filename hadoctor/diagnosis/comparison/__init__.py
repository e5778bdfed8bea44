"""Compares two snapshots: of two nodes, or of one node on two days.

* `items` flattens a snapshot into labelled items, and `differences` finds those that differ.
* `relevance` orders the differences by their relevance to a symptom.
* `healthy_nodes` compares a faulty node with its peers, and `saved_facts` a node with its own past."""
