"""Finds what breaks the invariants on one node. `hadoctor.facts.invariants` runs these checks."""
