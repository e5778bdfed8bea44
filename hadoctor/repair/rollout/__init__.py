"""Carries out a change on several nodes (a rollout), and finishes or undoes an interrupted one.

`actions` is the change as data, and `allowlist` limits it. `run` executes its numbered `tasks` with
`steps`, watches the cluster with `monitor`, and keeps a `record` of its progress. On each node, `store`
keeps the files, and `fallback` acts if hadoctor is gone. `file_source` finds the node to copy a file
from."""
