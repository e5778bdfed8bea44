"""The kinds of facts that only a node can supply. Probes create them, rules ask for them.

Each module is named after the topic of its facts. `wording` formats numbers and places for findings about a
node, and `shell` has the commands that such findings suggest. Those that need a warning are in
`dangerous_steps`."""
