"""Reads templates, and texts with placeholders: what is literal is checked, the rest is unknown.

No rule knows about unknown values. The text is read several times, each time with other stand-in
values, branches and numbers of loop iterations; `engine/template_agreement.py` keeps what all of these
readings agree on. Everything else that asks for the configuration is told that it is unknown.

* `readings` is the entry point, and `template_text` fills in a text for one reading.
* `tags` and `placeholders` find what is not literal, and `salt` finds templates without such a name.
  `jinja_files` decides which templates Jinja2 can judge.
* `branches` follows conditions and loops, and `stand_ins` chooses the values.
* `loops` finds the values that a loop repeats.
* `doubts` says what an unknown word can change."""
