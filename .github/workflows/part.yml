name: One part of the full tests
on:
  workflow_call:
    inputs:
      part: { type: string, required: true }
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      CARGO_INCREMENTAL: "0"
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Allow the user namespaces that the tests of load hosts need
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: make test-full PART="$PART"
        env:
          PART: ${{ inputs.part }}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: tests-${{ inputs.part }}
          path: target/nextest
