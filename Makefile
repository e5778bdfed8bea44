# make demo           install hadoctor into .venv and show the three uses at the top of the README
# make quick          run the tests that need no real program and start no process
# make test           lint, check types, and run the tests that need no cluster software; installs only into .venv
# make test-real      run the whole sweeps, and the tests against the real programs; as root on Debian, it installs those
# make lab            on real clusters, run all tests against harm, and one for each kind of cluster and service
# make test-part      of test-real and lab, run the tests against harm and an eighth of the rest; PART=K/8 says which
# make lab LAB=all    run every test; this takes hours. TESTS=FILE... runs only these files
# make lab LAB=tenth  run the tenth of the exhaustive cases whose turn it is in this release
# make mutants        measure the tests of the functions that have changed; BASE=COMMIT says since when
# make portable       build an archive that runs on any node, with its own Python
#
# Each target installs what it needs. tests/README.md describes the marks that choose the tests.

# The system's Python, if it is new enough and can create a venv: it is the one that nodes have, and distributions
# optimize their builds.
SUITABLE := -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 10))'
PYTHON ?= $(shell /usr/bin/python3 $(SUITABLE) 2>/dev/null && echo /usr/bin/python3 || echo python3)
VENV := .venv
BIN := $(VENV)/bin
# The programs that hadoctor is tested and measured against.
PACKAGES := corosync pacemaker pacemaker-cli-utils crmsh pcs sbd \
	resource-agents fence-agents python3-lxml libxml2-utils chrony nftables iptables ufw firewalld \
	dbus openssh-server ethtool iproute2 util-linux procps iputils-ping iputils-arping sudo \
	openssh-client systemd mmdebstrap debian-archive-keyring chromium chromium-driver rpm zsh fish mandoc neovim \
	ansible-core redis-server prometheus openipmi ipmitool patch
COMMANDS := corosync crm crm_verify crm_simulate pcs sbd fence_apc \
	xmllint chronyd nft iptables ufw firewall-cmd sshd ethtool ip nsenter pgrep ping arping sudo ssh systemctl \
	mmdebstrap chromium chromedriver rpm zsh fish mandoc nvim ansible-playbook redis-server promtool ipmi_sim ipmitool patch
# Only the lab needs these. QEMU boots a kernel for the exhaustive tests of watchdogs.
ALL := $(filter all tenth,$(LAB))
LAB_PACKAGES := corosync-qdevice corosync-qnetd $(if $(ALL),qemu-system-x86)
LAB_COMMANDS := corosync-qdevice corosync-qnetd $(if $(ALL),qemu-system-x86_64)
# Packages that conflict with ufw, Pacemaker or chrony, so they are only unpacked on nodes of the lab.
DEBIAN := $(VENV)/debian
ASIDE := iptables-persistent netfilter-persistent pacemaker-remote ntpsec python3-ntp systemd-timesyncd

.PHONY: demo quick test test-real test-part test-python lint lab packages portable bench programs lab-programs old-python stack services bytecode clean

demo: $(BIN)/hadoctor
	@PATH="$(abspath $(BIN)):$$PATH" fixtures/demo/demo.sh

# The tests start hadoctor thousands of times. If Python is configured not to write bytecode, compiling would take half
# the time of each start, and building the tables of the parsers even more.
COMPILE := $(BIN)/python -m compileall -q -x '/test_[^/]*$$' hadoctor rules tests \
	&& $(BIN)/python -m hadoctor.syntax.tables grammars grammars/__pycache__

# A worker gets whole files, as their tests share clusters and oracles: see tests/scheduling.py.
PYTEST := $(BIN)/python -m pytest --dist loadfile --durations 20

quick: $(VENV)/.dev
	PYTHONDONTWRITEBYTECODE= $(PYTEST) -n auto --sample -m "not real and not slow and not lab and not installed" $(TESTS)

test:
	@$(MAKE) --no-print-directory -j 2 lint bytecode
	$(PYTEST) -n $(or $(WORKERS),auto) --sample -m "not real and not slow and not lab" $(TESTS)

# Tests often wait for a real program, so two cores have work for more than two workers.
test-real:
	@$(MAKE) --no-print-directory -j 2 stack bytecode
	$(PYTEST) -n $(or $(WORKERS),3) -m "(real or sweep or slow) and not lab" $(TESTS)

# Each commit to the code or the tests moves on to the next part, so a change of the docs repeats the last run.
PART ?= $(shell echo $$(( $$(git rev-list --count HEAD -- hadoctor rules grammars tests ':!*.md') % 8 + 1 )))/8
test-part:
	@echo "This is part $(PART) of the real and lab tests. To repeat it: make test-part PART=$(PART)"
	@$(MAKE) --no-print-directory -j 3 stack services bytecode
	$(PYTEST) -n $(or $(WORKERS),4) --part $(PART) -m "(real or sweep or slow or lab) and not exhaustive" $(TESTS)

# The tenths take turns by the minor version: 0.8 has the eighth.
TENTH = $(shell $(PYTHON) -B -c 'import hadoctor; print(int(hadoctor.__version__.split(".")[1]) % 10 or 10)')/10
LAB_CASES = -m "lab and not exhaustive" $(or $(TESTS),tests/lab)
LAB_CASES_all = --check-pastes $(or $(TESTS),$(if $(STACK),tests/lab))
LAB_CASES_tenth = --check-pastes --part $(TENTH) -m "exhaustive" $(or $(TESTS),tests/lab)

# STACK=debian13 or STACK=debian11 runs the lab's tests on that release.
lab:
	@test "$(LAB)" = "$(ALL)" || { echo "LAB must be 'all', 'tenth' or unset, not '$(LAB)'"; exit 2; }
	@$(MAKE) --no-print-directory -j 3 stack services bytecode
	$(PYTEST) -n $(or $(WORKERS),4) $(LAB_CASES$(ALL:%=_%))

# pytest has its own bytecode for the tests. Without it, each worker would spend half of its start on compiling them.
bytecode: $(VENV)/.dev
	$(COMPILE)
	@# The workers report any error.
	PYTHONDONTWRITEBYTECODE= $(BIN)/python -m pytest --collect-only >/dev/null || true

# The tests of `make test` and `make test-real` on another Python, in an environment of its own:
# make test-python PYTHON=python3.10
test-python: OTHER = build/venv-$(shell $(PYTHON) -c 'import platform; print(platform.python_version())')
test-python: stack
	@$(MAKE) --no-print-directory VENV=$(OTHER) $(OTHER)/.dev
	$(subst $(BIN),$(OTHER)/bin,$(COMPILE))
	$(OTHER)/bin/python -m pytest -n auto --dist loadfile -m "not lab" $(TESTS)

lint: $(VENV)/.dev
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy

# The .deb, the .rpm, hadoctor.pyz and the web pages: see docs/packages.md.
RELEASE ?= 1
packages: $(BIN)/hadoctor
	$(BIN)/python -m pip install --quiet --disable-pip-version-check --editable ".[packages]"
	rm -rf dist/html dist/*.deb dist/*.rpm
	$(BIN)/python packaging dist --release $(RELEASE)

portable: $(BIN)/hadoctor
	$(BIN)/python packaging/portable.py dist $(if $(PORTABLE_PYTHON),--python $(PORTABLE_PYTHON))

# How many small deliberate bugs the tests catch in the functions that differ from BASE (default: HEAD). MODULES=FILE and
# TESTS=FILE choose others; SURVIVORS=1 skips the mutants that were caught before.
.PHONY: mutants
mutants: $(VENV)/.dev
	$(BIN)/python -m pip install --quiet --disable-pip-version-check --editable ".[mutants]"
	$(COMPILE)
	$(BIN)/python -m tests.mutants $(MODULES) $(if $(BASE),--base $(BASE)) --tests $(TESTS) $(if $(SURVIVORS),--survivors)

bench: lab-programs $(VENV)/.dev
	$(BIN)/python -m bench

# Without Debian's python3-venv this fails halfway, and the next run would take the remains for an environment.
$(BIN)/python:
	@$(PYTHON) -m venv $(VENV) || { rm -f $@; exit 1; }

$(BIN)/hadoctor: $(BIN)/python pyproject.toml
	$(BIN)/python -m pip install --quiet --disable-pip-version-check --editable .
	@touch $(BIN)/hadoctor

# pip would compile on one core, and also the large parts that never run as bytecode.
$(VENV)/.dev: $(BIN)/python pyproject.toml
	$(BIN)/python -m pip install --quiet --disable-pip-version-check --no-compile --editable ".[dev,packages]"
	@$(BIN)/python -m compileall -qq -j 0 -x 'site-packages/(mypyc?|trio|selenium/.*/devtools)/' $(VENV)/lib || true
	@touch $(BIN)/hadoctor $(VENV)/.dev

# Installs the real programs on Debian and its derivatives, as root, without starting any service. sbd is
# disabled again, as Pacemaker would not start without it at the next boot. So are Redis and Prometheus, which
# would open ports. On other systems, tests that need these programs are skipped with a message.
POLICY := /usr/sbin/policy-rc.d
programs:
	@missing=; for name in $(COMMANDS); do \
		command -v $$name >/dev/null || [ -x /usr/sbin/$$name ] || missing="$$missing $$name"; done; \
	if [ -z "$$missing" ]; then :; \
	elif [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
		if [ ! -e $(POLICY) ]; then \
			printf '#!/bin/sh\nexit 101\n' > $(POLICY); chmod 755 $(POLICY); \
			trap 'rm -f $(POLICY)' EXIT; fi; \
		apt-get update -qq && DEBIAN_FRONTEND=noninteractive \
			apt-get install -qq -y --no-install-recommends $(PACKAGES) && \
		case "$$missing " in *" sbd "*) systemctl disable --quiet sbd sbd_remote;; esac && \
		case "$$missing " in *" redis-server "*) systemctl disable --quiet redis-server;; esac && \
		case "$$missing " in *" promtool "*) systemctl disable --quiet prometheus;; esac; \
	else echo "not installed:$$missing; the tests that need them will be skipped"; fi
	@mkdir -p $(DEBIAN); cd $(DEBIAN); for name in $(ASIDE); do \
		ls $${name}_*.deb >/dev/null 2>&1 || ! command -v apt-get >/dev/null || \
		apt-get download -qq $$name || echo "not fetched: $$name"; done

# One after the other, as apt has a lock.
lab-programs: programs
	@$(MAKE) --no-print-directory programs PACKAGES="$(LAB_PACKAGES)" COMMANDS="$(LAB_COMMANDS)"

# Python 3.6, on which the programs for other nodes are tested: from conda-forge, unless there is one.
old-python: $(VENV)/.dev
	@if $(BIN)/python -c 'import sys, tests.old_python as old; sys.exit(not old.found())'; then :; \
	elif command -v micromamba >/dev/null; then \
		micromamba create --quiet --yes --prefix $(CURDIR)/.venv/python3.6 --channel conda-forge python=3.6 || \
		echo "Python 3.6 is not installed; its tests will be skipped"; \
	else echo "Python 3.6 needs micromamba; its tests will be skipped"; fi

# Installs the root file system of another Debian release into a cache outside the checkout.
stack: programs old-python
	@if [ "$$(id -u)" = 0 ] && command -v mmdebstrap >/dev/null; then \
		$(BIN)/python -m tests.stacks $(or $(STACK),debian13); \
	else echo "$(or $(STACK),debian13) needs root and mmdebstrap; its tests will be skipped"; fi

# Installs web servers and databases into the same cache. Only the lab's nodes see them: see tests/lab/service_layer.py.
services: lab-programs $(VENV)/.dev
	@if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null && [ -e /dev/loop-control ]; then \
		$(BIN)/python -m tests.lab.service_layer; \
	else echo "the services need root, apt and loop devices; their tests will be skipped"; fi

clean:
	rm -rf $(VENV) dist build .pytest_cache .mypy_cache .ruff_cache .hypothesis
