"""Support bundles as nodes. Nothing here asks the local machine or runs a program.

* `load` keeps the useful files of an archive or folder in a `tree`.
* `layouts` finds the nodes in it, and what was `collected` on each.
* `world` answers the probes from that; `outputs` converts what was collected in another form.
* `snapshot` runs the probes that a bundle can answer; `cleaned` is for reports after `sos clean`.
* `nodes` combines all bundles into one cluster, `logs` finds their events, and `changes` what
  has changed.
"""
