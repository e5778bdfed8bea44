"""Reads logs, whether they come from this node, from other nodes or from support bundles.

* `records` parses log lines of any format and their timestamps. It runs on the node that has the log.
* `scan` finds the lines for `hadoctor history` in logs of any size, also on the node.
* `catalogue` loads the known messages from `messages/`, matches lines against them, and explains what a
  message means and what to do.
* `unread` tells whether a line that the catalogue does not explain looks like trouble.
* `failures` picks the lines that say why an action failed, on the node where it failed.
* `events` turns records into events, which the fact `Log` keeps, and finds the lines that say what went
  wrong."""
