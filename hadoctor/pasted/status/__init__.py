"""The text of crm_mon, which `pcs status` and `crm status` also print: Pacemaker 1.1 to 3.0.

* `entries` joins wrapped lines, and `cluster` reads them with the help of `nodes`, `resources` and
  `failures`. Headings and indentation are often lost, so most lines are known by their own words.
"""
