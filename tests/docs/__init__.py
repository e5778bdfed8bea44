"""Keeps the README, the tour in fixtures/demo and the manual true.

`pages` finds their commands, `words` asks the real parser about them, and `sorting` says where they
run. `session` runs most among the files of `examples`. Those that need a cluster are typed by
tests/lab/test_manual.py, which ignores the numbers in their output. `elsewhere` lists the rest.

Commands are the lines of `sh` blocks, lines after a `$ ` prompt, `hadoctor …` in the text or in YAML,
and Python that begins with `import hadoctor`. Output after a prompt must be the real one; … stands
for what is left out. The blocks of a page run in order, in one folder.
Output without a prompt needs the comment `output of`.
A block that begins with `# on n1`, `# on every node` or `# on the workstation` is a step of a recipe, which
tests/lab/test_recipes.py, test_playbook.py or test_patch_day.py follows.
A `console` block is a dialogue behind a prompt such as `root@n1:~#`; `readme` says which test checks it.

Four comments, which readers do not see, can stand before a block:

    <!-- run: COMMAND -->          prepares the folder
    <!-- file: NAME -->            saves the block as a file
    <!-- output of: COMMAND -->    prints the output that the block shows
    <!-- needs a cluster -->       leaves an sh block to the lab
"""
