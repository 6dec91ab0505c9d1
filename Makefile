# What a newcomer types. `make help` lists it.

target := $(or $(CARGO_TARGET_DIR),target)
lockbench := $(target)/release/lockbench
python := scripts/perf/*.py drivers/python reproductions/redis-py scripts/ap-cp-summary scripts/audit-mutants scripts/gate-changes scripts/gate-quality scripts/libraries scripts/outputs scripts/site corpus/mutants
lint_java := mvn --quiet --batch-mode -Dmaven.compiler.failOnWarning compile

.PHONY: help setup build dist bench test-fast test test-extended test-full test-tools check lint lint-rust lint-other check-features check-docs docs perf soak gate-quality gate-changes audit-quality audit-mutants libraries

help: ## List the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-14s %s\n", $$1, $$2 }' Makefile

setup: ## Install missing dependencies
	@scripts/setup

build: setup ## Build the lockbench binary
	cargo build --release --locked --bin lockbench

dist: ## Build the release archive in target/archive
	scripts/dist

bench: build ## Compare native Redis, Redisson, RedLock and ZooKeeper locks
	$(lockbench) run scenarios/four-locks.yaml

test-tools:
	@scripts/setup tests

test-fast: ## Tests that need no server
	@scripts/setup nextest
	scripts/test fast

test: test-tools ## Those, and every command, strategy, workload, backend and fault against real servers
	scripts/test standard

test-extended: test-tools ## The other tests that CI runs for every change
	scripts/test extended

test-full: test-tools ## Also cross products, long comparisons and other server versions; PART=NAME runs one part
	scripts/test $(or $(PART),full)

docs: ## Build the manual as a site in target/manual/site, and check its links
	@scripts/setup site
	scripts/site

check: lint ## Check formatting, lints and repository conventions
	cargo test --workspace --locked --test runner_tests tidy::

lint: lint-rust lint-other ## The same without the conventions, which `make test` also checks

lint-rust: test-tools
	cargo fmt --all --check
	for shim in lib redirect; do clippy-driver --edition 2024 --crate-type cdylib -C panic=abort --emit metadata --out-dir $(target)/tmp -D warnings crates/clock-shim/interposer/$$shim.rs || exit; done
	cargo clippy --workspace --all-targets --locked -- -D warnings

lint-other: test-tools docs
	$(target)/python-tools/bin/ruff check --no-cache $(python) scripts/perf/causes scripts/perf/periods bench-runner/tests/runs/drivers bench-runner/tests/runs/audit bench-runner/tests/runs/applications corpus/python corpus/pull-requests crates/clock-shim/tests
	$(target)/python-tools/bin/mypy --strict --scripts-are-modules --cache-dir=/dev/null $(python)
	$(target)/python-tools/bin/mypy --strict --cache-dir=/dev/null scripts/perf/causes drivers/python/driver.py
	$(target)/python-tools/bin/mypy --strict --cache-dir=/dev/null scripts/perf/periods
	go vet -C drivers/go ./...
	go vet -C corpus/go ./...
	go vet -C reproductions/redsync ./...
	go test -C drivers/go ./...
	$(lint_java) --file drivers/java -Dlibrary=project -Ddriver.target=$(abspath $(target))/java-project
	for project in corpus/java/pom.xml corpus/applications/java/pom.xml examples/shop/pom.xml reproductions/*/pom.xml; do $(lint_java) --file $$project || exit; done
	npm run --prefix crates/reports --silent check
	npm run --prefix drivers/node --silent check
	shellcheck --external-sources scripts/perf/instructions.sh scripts/audit-quality scripts/check-filters scripts/comment.sh scripts/cpu-time scripts/fetch-release scripts/move-major-tag scripts/fetch-servers scripts/fetch-zookeeper scripts/dist scripts/quick-jvm/java scripts/test .ci/run corpus/*/run corpus/*/build corpus/applications/*/run corpus/applications/*/build examples/shop/run examples/shop/build drivers/*/example/run drivers/python/run drivers/java/project/run

# Each of these two checks many dependencies again, with other features.
check-features: ## Check the build without the optional backends
	cargo clippy -p bench-runner --no-default-features --locked -- -D warnings

check-docs: ## Check the API documentation
	RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked

perf: setup ## Measure lockbench itself (docs/performance.md); needs an idle machine, python3 and valgrind
	cargo bench --profile dist --locked --bench operation --bench record
	@set -e; for script in scripts/perf/*.sh; do \
	  case $$script in */lib.sh) continue;; esac; \
	  echo "== $$script"; bash "$$script"; \
	done

soak: build ## Test for false violations and resource leaks; takes hours, needs python3
	bash scripts/soak.sh

gate-quality: build ## Measure the accuracy of comparisons (docs/methods.md); takes about an hour on an idle machine, needs python3
	@scripts/setup maven
	cargo test --workspace --locked --lib recorded_noise -- --nocapture
	scripts/gate-quality

gate-changes: build test-tools ## Gate harmless, slower and unsafe pull requests (docs/methods.md); takes two hours on an idle machine
	scripts/gate-changes

audit-quality: build ## Time the audit, and count its false findings (docs/methods.md); takes hours, needs python3
	scripts/audit-quality

audit-mutants: build ## Score the audit on broken locks that it was not tuned to (docs/methods.md); takes five minutes with JOBS=3, needs python3
	scripts/audit-mutants scoring

libraries: build ## Audit every supported library, and rewrite the table of docs/libraries.md; takes half an hour
	@scripts/setup maven go python node
	scripts/libraries
