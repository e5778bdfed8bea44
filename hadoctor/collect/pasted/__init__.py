"""Reads pasted text: status output, log lines and configurations, in any mixture.

* `lines` removes quoting and markup, `prompts` recognises prompts, and `large_log` shortens a long log.
* `split` cuts the text into the parts that `part` defines.
* `readers/` recognises and reads each kind of part; `crm_mon` parses the text of Pacemaker's status for
  it.
* `log_facts` turns the log lines into facts. `headlines` adds why each action failed, and `logged_state`
  the state that they show.
* `paste` is the entry point. It passes a text that is only a configuration to its parser as it is. In any
  other, `grammars` asks the parsers where each configuration ends, and `joined_parts` makes a `config` of
  its parts. `mixed_input` chooses what `hadoctor check` checks.

`diagnosis.pasted` diagnoses the nodes that the parts describe."""
