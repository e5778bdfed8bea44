"""Reads pasted text: status output, log lines and configurations, in any mixture.

* `lines` removes quoting and markup, `prompts` recognises prompts, and `large_log` shortens a long log.
* `split` cuts the text into the parts that `part` defines.
* `readers/` recognises and reads each kind of part; `crm_mon` parses the text of Pacemaker's status for
  it.
* `log_facts` turns the log lines into facts, and `logged_state` adds the state that they show.
* `excerpts` makes the pasted configurations readable. `mixed_input` and `corosync_conf` find them for
  `hadoctor check` and `hadoctor plan`.

`diagnosis.pasted` diagnoses the nodes that the parts describe."""
