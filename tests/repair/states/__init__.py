"""Small states of two and three nodes, repaired on a model of the cluster."""
