"""The share of one node in a change of the cluster, which `--fix` carries out without ssh."""
