name: lockbench
description: Gate a change on the speed and the safety of its distributed locks
inputs:
  command:
    description: "`run` to measure the scenario and apply its gates, or `audit` to test its locks or its application"
    default: run
  scenario:
    description: The scenario to run; for an audit, also a strategy name or a driver's directory
    default: scenarios/ci.yaml
  arguments:
    description: "More arguments of that command, separated by spaces. `--base REF` also audits the change; add `--no-audit` to turn that off"
    default: ""
  out:
    description: Folder for the run and its reports (report.html, report.xml, report.md, report.prom)
    default: runs
  binary-url:
    description: Where to download the binary lockbench; by default that of this action's release, or else a build of its source
    default: ""
  binary-sha256:
    description: SHA-256 of what is downloaded; needed with binary-url
    default: ""
  artifact:
    description: Name of the artifact with the reports; no upload if empty
    default: lockbench-report-${{ github.job }}-${{ strategy.job-index }}
  comment:
    description: "Name of the comment that is kept on a pull request, which needs the permission `pull-requests: write`; no comment if empty"
    default: ${{ github.job }}-${{ strategy.job-index }}
outputs:
  html:
    description: The HTML report
    value: ${{ inputs.out }}/report.html
  junit:
    description: The JUnit report
    value: ${{ inputs.out }}/report.xml
runs:
  using: composite
  steps:
    - name: Download lockbench
      if: inputs.binary-url != ''
      shell: bash
      env:
        URL: ${{ inputs.binary-url }}
        SHA256: ${{ inputs.binary-sha256 }}
      run: |
        curl --fail --silent --show-error --location --output "$RUNNER_TEMP/lockbench" "$URL"
        echo "$SHA256  $RUNNER_TEMP/lockbench" | sha256sum --check --strict
        chmod +x "$RUNNER_TEMP/lockbench"
    - name: Download the release
      id: release
      if: inputs.binary-url == ''
      shell: bash
      env:
        REPOSITORY: ${{ github.server_url }}/${{ github.action_repository }}
        REF: ${{ github.action_ref }}
      run: |
        "$GITHUB_ACTION_PATH/scripts/fetch-release" "$REPOSITORY" "$REF" "$RUNNER_TEMP/lockbench" || exit $(($? == 3 ? 0 : 1))
        echo "found=true" >>"$GITHUB_OUTPUT"
    - name: Compute cache keys
      id: keys
      shell: bash
      env:
        SCENARIO: ${{ inputs.scenario }}
      run: |
        # hashFiles cannot see the action's directory.
        sources=$(cd "$GITHUB_ACTION_PATH" && find . /etc/os-release \( -name .git -o -name target \) -prune -o -xtype f -print0 | sort -z | xargs -0 sha256sum | sha256sum)
        scenario=$(sha256sum "$SCENARIO" || true)
        echo "sources=$RUNNER_ARCH-${sources:0:16}" >>"$GITHUB_OUTPUT"
        echo "scenario=${scenario:0:16}" >>"$GITHUB_OUTPUT"
        echo "LOCKBENCH=$RUNNER_TEMP/lockbench" >>"$GITHUB_ENV"
    - name: Restore lockbench
      id: binary
      if: inputs.binary-url == '' && steps.release.outputs.found != 'true'
      uses: actions/cache/restore@v4
      with:
        path: ${{ runner.temp }}/lockbench
        key: lockbench-${{ steps.keys.outputs.sources }}
    - name: Build lockbench
      id: build
      if: steps.binary.outcome == 'success' && steps.binary.outputs.cache-hit != 'true'
      shell: bash
      run: |
        cd "$GITHUB_ACTION_PATH" # the toolchain and the settings of cargo are ours, not those of the caller
        scripts/setup build
        cargo build --release --locked --bin lockbench --target-dir "$RUNNER_TEMP/lockbench-target"
        cp "$RUNNER_TEMP/lockbench-target/release/lockbench" "$LOCKBENCH"
    # Saved now, because a failed gate would skip a save at the end of the job.
    - name: Save lockbench
      if: steps.build.outcome == 'success'
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/lockbench
        key: lockbench-${{ steps.keys.outputs.sources }}
    - name: Install what the scenario needs
      shell: bash
      env:
        COMMAND: ${{ inputs.command }}
        SCENARIO: ${{ inputs.scenario }}
      run: |
        # An older binary lacks this format, and the run reports an invalid scenario.
        list=(plan "$SCENARIO" --format needs)
        [ "$COMMAND" != audit ] || list=(audit "$SCENARIO" --needs)
        if ! needs=$("$LOCKBENCH" "${list[@]}"); then
          echo "::warning::lockbench could not list what the scenario needs, so only Redis is installed"
          needs=redis
        fi
        xargs --no-run-if-empty "$GITHUB_ACTION_PATH/scripts/setup" <<<"$needs"
    - name: Cache drivers
      uses: actions/cache@v4
      with:
        path: |
          ~/.cache/lockbench/drivers
          ~/.m2/repository
        key: lockbench-drivers-${{ steps.keys.outputs.sources }}-${{ steps.keys.outputs.scenario }}
        restore-keys: lockbench-drivers-${{ steps.keys.outputs.sources }}-
    - name: Measure and decide
      shell: bash
      env:
        OUT: ${{ inputs.out }}
        LOCKBENCH_COMMAND: ${{ inputs.command }}
        SCENARIO: ${{ inputs.scenario }}
        ARGUMENTS: ${{ inputs.arguments }}
      run: |
        read -r -a arguments <<<"$ARGUMENTS"
        "$GITHUB_ACTION_PATH/scripts/gate.sh" "$SCENARIO" "${arguments[@]}"
    - name: Keep the reports
      if: always() && inputs.artifact != ''
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.out }}/report.*
        if-no-files-found: ignore
        overwrite: true
    # The token of a fork's pull request cannot comment. The step summary has the same report.
    - name: Comment on the pull request
      if: ${{ !cancelled() && inputs.comment != '' && github.event.pull_request.head.repo.full_name == github.repository }}
      shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
        NUMBER: ${{ github.event.pull_request.number }}
        NAME: ${{ github.workflow }} ${{ inputs.comment }} ${{ inputs.scenario }}
        REPORT: ${{ inputs.out }}/report.md
      run: |
        "$GITHUB_ACTION_PATH/scripts/comment.sh" "$GITHUB_REPOSITORY" "$NUMBER" "$NAME" "$REPORT" ||
          echo "::warning::lockbench could not comment; give the job the permission 'pull-requests: write', or set 'comment' to ''"
