# examples/etcd-raft on etcd's transport, for deploy/compose/control.yml.
# BUILD_IMAGE must contain either Go or a prebuilt store, which .ci/cluster-tests uses for offline builds.
ARG BUILD_IMAGE=golang:1.26-bookworm
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BUILD_IMAGE} AS build
WORKDIR /sources
COPY clients/go clients/go
COPY examples/etcd-raft examples/etcd-raft
COPY tests/bench/peers/etcd-raft tests/bench/peers/etcd-raft
RUN [ -x /usr/local/bin/raft-node ] \
    || CGO_ENABLED=0 go build -C examples/etcd-raft -modfile=../../tests/bench/peers/etcd-raft/store.mod \
        -o /usr/local/bin/raft-node .

FROM ${BASE_IMAGE}
COPY --from=build /usr/local/bin/raft-node /usr/local/bin/raft-node
RUN mkdir -p /var/lib/raft && chown 65532:65532 /var/lib/raft
USER 65532:65532
