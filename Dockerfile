# The lockbench binary, for `lockbench host` and for runs against external servers: docs/hosts.md.
FROM rust:1.95-bookworm AS build
WORKDIR /source
COPY . .
# The commit, which runs record: --build-arg LOCKBENCH_REVISION="$(git rev-parse --short=12 HEAD)".
ARG LOCKBENCH_REVISION=""
RUN cargo build --release --locked --bin lockbench

FROM debian:bookworm-slim
# The toolchains of drivers, such as "maven default-jdk-headless" or "python3-venv".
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
