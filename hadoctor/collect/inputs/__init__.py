"""Reads what the user passes, and turns it into facts.

* `files` is the entry point for files, folders and standard input.
* `folder_search` walks through a folder, `classify` chooses its files, and `counting` says whose
  advice affects the exit code.
* `file_content` reads the bytes, within `size_limits`. `unpack` decompresses them, with `archive` and
  `compression`.
* `notations` identifies the notation of a text, with `pcs_output`; `unsupported` recognises wrong
  inputs. `unread_commands` finds the commands that no reader follows.
* `restore` undoes what copying has done to a text, with `line_prefixes`, `line_breaks`, `line_kinds`,
  `terminal_marks` and `ansible_output`. `restore_lines` applies it to a log of any size.
  `restore_configuration` and `look_alikes` go on from it for a configuration, and `alteration_finding`
  reports the damage.
* `certainty` says how far a file can be taken at face value, with `unknown_text` and `local_files`.
* `embedded/` extracts configurations from scripts, documents and playbooks. With `read_once`, the
  task files of a role share what they read of each other. `generated_script` recognises the pcs script
  of `generate`.
* `host_setup/` reads the steps that open corosync's ports or set the mode of its key.
* `file_syntax/` finds merge conflicts, and asks PyYAML and Jinja2 about Ansible's files.
* `quotations` chooses what a report shows of such a file, from its `passages`. `withheld_parts` finds
  the values in any file that are not known to be public.
* `templates/` reads a text with placeholders.
* `configuration` reads a text in a known notation, using `corosync` or `pacemaker`. `companions`,
  `cib_names` and `git_index` add what its folder shows, and `partial_configs` marks what is
  incomplete. `other_scripts` reads the scripts near an input. `repeated_commands` says which
  duplicate pcs commands are not alternatives.
* `snapshot` holds everything known about one node. `node_subjects` prepares it for the rules,
  `snapshot_secrets` masks it, and `saved_facts` saves and loads it.

`notations.recognise` unpacks, restores and measures every input, once.
Rules see the restored text, and `Subject.allows_edit` decides which edits may reach the file.
"""
