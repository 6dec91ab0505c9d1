# The targets `full`, `dev` and `small`, which is the default: docs/install.md#containers.
# What `small` is built on. For drivers, take an image with their toolchain, such as maven:3.10-eclipse-temurin-25.
ARG BASE=debian:bookworm-slim

FROM rust:1.100-bookworm AS rust

FROM rust AS build
WORKDIR /source
COPY . .
# The commit, which runs record: --build-arg LOCKBENCH_REVISION="$(git rev-parse --short=12 HEAD)".
ARG LOCKBENCH_REVISION=""
RUN cargo build --release --locked --bin lockbench \
    $(for crate in agents applications async-nats audit bench-runner plan reports servers system trials; do \
        echo --config profile.release.package.$crate.opt-level=2; done)

# Every managed server, and the toolchains of all drivers.
FROM python:3.15-slim-bookworm AS tools
COPY --from=eclipse-temurin:25-jdk /opt/java/openjdk /opt/java
COPY --from=maven:3.10-eclipse-temurin-25 /usr/share/maven /opt/maven
COPY --from=golang:1.27-bookworm /usr/local/go /opt/go
COPY --from=node:26-bookworm-slim /usr/local /opt/node
ENV LANG=C.UTF-8 XDG_DATA_HOME=/usr/local/share JAVA_HOME=/opt/java \
    PATH=/opt/java/bin:/opt/maven/bin:/opt/go/bin:/opt/node/bin:$PATH
COPY scripts/setup scripts/fetch-zookeeper /usr/local/share/lockbench/
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates git libatomic1 libstdc++6 \
    && /usr/local/share/lockbench/setup redis zookeeper etcd mysql postgres maven go python node \
    && apt-get clean && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 1000 --create-home --shell /bin/bash lockbench \
    && install --directory --owner lockbench /work

FROM tools AS full
COPY scenarios /usr/local/share/lockbench/scenarios
COPY --from=build /source/target/release/lockbench /usr/local/bin/
USER 1000
WORKDIR /work
ENTRYPOINT ["lockbench"]

# For work on lockbench itself. `make test` installs the remaining tools with sudo.
FROM tools AS dev
ENV RUSTUP_HOME=/usr/local/rustup CARGO_HOME=/usr/local/cargo PATH=/usr/local/cargo/bin:$PATH
COPY --from=rust /usr/local/rustup /usr/local/rustup
COPY --from=rust --chown=lockbench /usr/local/cargo /usr/local/cargo
RUN apt-get update \
    && apt-get install --yes --no-install-recommends build-essential procps sudo \
    && rustup component add clippy rustfmt \
    && echo 'lockbench ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/lockbench
USER lockbench

# Only the binary, for `lockbench host` and for runs against external servers.
FROM $BASE AS small
# Further packages for apt-get.
ARG PACKAGES=""
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates $PACKAGES \
    && rm -rf /var/lib/apt/lists/* \
    && mkdir /lockbench \
    && useradd --uid 65532 --create-home --home-dir /lockbench/home lockbench
COPY --from=build /source/target/release/lockbench /usr/local/bin/
USER 65532
WORKDIR /lockbench/home
ENTRYPOINT ["lockbench"]
