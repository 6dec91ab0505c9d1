name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    name: ${{ matrix.job }}
    strategy:
      fail-fast: false
      matrix:
        job: [check, test, test-extended]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # .ci/run compares with the commit before the change.
          fetch-depth: 0
      - uses: ./.github/actions/toolchains
      - uses: Swatinem/rust-cache@v2
        with:
          # The lints and the tests build different artifacts.
          key: ${{ matrix.job }}
      - uses: actions/cache@v4
        with:
          path: ~/.m2/repository
          key: maven-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-
      - name: Allow the user namespaces that the tests of load hosts need
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run "$JOB"
        env:
          JOB: ${{ matrix.job }}
          BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() && matrix.job != 'check' }}
        with:
          name: ${{ matrix.job }}
          path: target/nextest
