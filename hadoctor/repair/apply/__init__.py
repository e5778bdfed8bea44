"""Carries out work on the nodes, through `sessions` with their agents.

`run` starts, finishes or undoes a rollout. It takes `steps` under a `monitor`, after the `precautions`.
`refresh` has the resources probed before a script ends maintenance.
`key_relay` passes a key from node to node, and `properties` sets those of the cluster."""
