name: Release
on:
  push:
    # Not the moving tags, such as v0.
    tags: ["v*.*.*"]
permissions:
  contents: write
  packages: write
env:
  GH_TOKEN: ${{ github.token }}
  GH_REPO: ${{ github.repository }}
jobs:
  timing:
    uses: ./.github/workflows/part.yml
    with:
      part: timing
  release:
    needs: timing
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Archives are named after the version, and the action looks for them under the tag of that name.
      - name: Check that the tag is the version in Cargo.toml
        run: grep --fixed-strings --line-regexp "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: ./.github/actions/toolchains
      - run: make check-features check-docs
      - run: gh release view "$GITHUB_REF_NAME" >/dev/null || gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes
  build:
    needs: release
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    env:
      RUSTUP_TOOLCHAIN: "1.100"
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      # The binary needs at least the glibc version of the image that builds it.
      - name: Build the archive for glibc 2.35
        run: |
          docker run --rm --volume "$PWD:/source" --volume "$(rustc --print sysroot):/rust:ro" --workdir /source \
            --env LOCKBENCH_REVISION="${GITHUB_SHA:0:12}" ubuntu:22.04 sh -ec '
              export PATH=/rust/bin:$PATH
              apt-get update && apt-get install --yes --no-install-recommends ca-certificates
              scripts/setup build && scripts/dist'
      - run: gh release upload "$GITHUB_REF_NAME" target/archive/* --clobber
      - name: Push the images
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for target in small full; do
            image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$target-$ARCHITECTURE
            docker build --target "$target" --build-arg LOCKBENCH_REVISION="${GITHUB_SHA:0:12}" --tag "$image" .
            docker run --rm "$image" --version
            docker push "$image"
          done
  # Users of the action follow this tag, so it moves only when the archives exist.
  major-tag:
    needs: build
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - run: scripts/move-major-tag "$GITHUB_REF_NAME"
  manifests:
    needs: build
    runs-on: ubuntu-24.04
    steps:
      - name: Give both architectures one name
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for target in small full; do
            image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$target
            docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          done
