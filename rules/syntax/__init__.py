"""Rules about the language around a cluster's commands or configuration: the shell, YAML and Jinja."""

SCOPE = "syntax"
"""Decides which input the rules in this folder check: each script, playbook and Jinja template."""
