# What a newcomer types. `make help` lists it.

target := $(or $(CARGO_TARGET_DIR),target)
lockbench := $(target)/release/lockbench
# Tests mostly wait for their servers: as many at once as there are processors leave most of their time unused.
threads := $(shell expr $$(getconf _NPROCESSORS_ONLN) \* 3 / 2)

.PHONY: help setup build bench test check perf soak gate-quality

help: ## This list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-12s %s\n", $$1, $$2 }' Makefile

setup: ## Install what is missing; says what it does
	@scripts/setup

build: setup ## Build the binary lockbench
	cargo build --release --locked --bin lockbench

bench: build ## Compare native Redis, Redisson, RedLock and ZooKeeper locks
	$(lockbench) run scenarios/four-locks.yaml

test: export RUST_TEST_THREADS ?= $(threads)
test: ## Every test, against real servers
	@scripts/setup tests
	cargo test --workspace --locked --no-fail-fast

check: ## Format, lints, documentation and the rules of the house
	cargo fmt --all --check
	shellcheck scripts/fetch-zookeeper
	cargo clippy --workspace --all-targets --locked -- -D warnings
	cargo clippy -p bench-runner --no-default-features --locked -- -D warnings
	RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked
	cargo test --workspace --locked --test runner_tests tidy::

perf: build ## Measure lockbench itself (docs/performance.md); an idle machine, python3
	cargo bench --locked --bench operation --bench record
	@set -e; for script in scripts/perf/*.sh; do \
	  case $$script in */lib.sh) continue;; esac; \
	  echo "== $$script"; bash "$$script"; \
	done

soak: build ## The long test, some hours: a perfect lock, a flat run, other seeds; python3
	bash scripts/soak.sh

gate-quality: build ## Measure false alarms and power of the gate (docs/gate-quality.md); hours, python3
	scripts/gate-quality.sh
