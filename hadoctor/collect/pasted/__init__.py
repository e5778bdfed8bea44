"""Reads pasted text: status output, log lines and configurations, in any mixture.

* `part` defines the parts of such a text, removes quoting and markup, and recognises prompts.
* `split` cuts the text into parts.
* `readers/` recognises and reads each kind of part; `crm_mon` parses the text of Pacemaker's status for it.
* `excerpts` makes the pasted configurations readable, also for `hadoctor check`.

`diagnosis.pasted` diagnoses the nodes that the parts describe."""
