"""Reads what `pcs config` and its parts print. One tolerant reader serves all releases.

outline       which line belongs to which, even if the indentation is lost
building      what the readers of all sections need: attributes, lists of settings, rules
resources     resources, groups, clones and bundles
constraints   constraints
sections      nodes, properties, defaults, fencing levels, tags, alerts and ACLs
load          which commands a paste shows, and whether that is the whole configuration
"""
