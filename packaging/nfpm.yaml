# The .deb and the .rpm. Sources are relative to the folder that __main__.py prepares.
name: hadoctor
arch: all
version: ${VERSION}
release: ${RELEASE}
maintainer: ${PACKAGER}
section: admin
license: Apache-2.0
description: |-
  Linter and diagnostics for Corosync and Pacemaker clusters
  Checks configuration files, finds and repairs faults on running nodes,
  and generates the files for a new cluster.
# Not required, as a node without a network cannot fetch it.
recommends: [python3-psutil]
contents:
  - {src: lib, dst: /usr/lib/hadoctor, type: tree}
  - {src: html, dst: /usr/share/hadoctor, type: tree}
  - {src: doc, dst: /usr/share/doc/hadoctor, type: tree}
  - {src: hadoctor.sh, dst: /usr/bin/hadoctor, file_info: {mode: 0755}}
  - {src: hadoctor.1.gz, dst: /usr/share/man/man1/hadoctor.1.gz}
  - {src: hadoctor.bash, dst: /usr/share/bash-completion/completions/hadoctor}
  - {src: hadoctor.fish, dst: /usr/share/fish/vendor_completions.d/hadoctor.fish}
  - {src: hadoctor.zsh, dst: /usr/share/zsh/vendor-completions/_hadoctor, packager: deb}
  - {src: hadoctor.zsh, dst: /usr/share/zsh/site-functions/_hadoctor, packager: rpm}
  # Unlike dpkg, rpm removes only the folders that a package names.
  - {dst: /usr/share/bash-completion, type: dir, packager: rpm}
  - {dst: /usr/share/bash-completion/completions, type: dir, packager: rpm}
  - {dst: /usr/share/fish, type: dir, packager: rpm}
  - {dst: /usr/share/fish/vendor_completions.d, type: dir, packager: rpm}
  - {dst: /usr/share/zsh, type: dir, packager: rpm}
  - {dst: /usr/share/zsh/site-functions, type: dir, packager: rpm}
scripts:
  preinstall: clean.sh
  preremove: clean.sh
rpm:
  buildhost: localhost
  # Not postinstall: the old version's files are still there by then, and their bytecode would stay.
  scripts: {posttrans: compile.sh}
overrides:
  deb:
    depends: [python3 (>= 3.10)]
    scripts: {postinstall: compile.sh}
  rpm:
    depends:
      - findutils
      - (python3 >= 3.10 or python3.11 or python3.12 or python311 or python312 or python313)
