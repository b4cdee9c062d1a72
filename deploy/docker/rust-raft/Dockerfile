# The examples/raft-rs key-value store, for deploy/compose/raft.yml.
# BUILD_IMAGE must contain either Rust or a prebuilt store, which .ci/cluster-tests uses for offline builds.
ARG BUILD_IMAGE=rust:1-bookworm
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BUILD_IMAGE} AS build
WORKDIR /sources
COPY clients/rust clients/rust
COPY examples/raft-rs examples/raft-rs
RUN [ -x /usr/local/bin/raft-node ] \
    || { cargo build --release --manifest-path examples/raft-rs/Cargo.toml \
        && cp examples/raft-rs/target/release/raft-rs-store /usr/local/bin/raft-node; }

FROM ${BASE_IMAGE}
COPY --from=build /usr/local/bin/raft-node /usr/local/bin/raft-node
RUN mkdir -p /var/lib/raft /run/rafthttp && chown 65532:65532 /var/lib/raft /run/rafthttp
USER 65532:65532
