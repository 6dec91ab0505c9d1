name: Full tests
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      RUSTUP_TOOLCHAIN: "1.95"
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy
      - run: make check-features check-docs
  test-full:
    strategy:
      fail-fast: false
      matrix:
        part: [crates, runs, servers, mysql-sales, mysql-guards, postgres-sales, capacity, hosts, drivers, audit, audit-corpus, audit-curator, audit-redisson, oldest, newest, valkey]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      RUSTUP_TOOLCHAIN: "1.95"
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Allow the user namespaces that the tests of load hosts need
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: make test-full PART=${{ matrix.part }}
