"""Turns what the user names into facts, without judging them.

* `inputs`: files, folders and standard input. `pasted`: text from a terminal. `bundle`: support bundles.
* `probe`: questions to a node. `remote`: the same over ssh. `logs`: the logs for `hadoctor history`.
* `snapshots`: the nodes that a diagnosis starts from.
"""
