# The key-value store of examples/go-raft/sharded, for deploy/compose/raft.yml.
# Has Go, which builds the store, or has the store already; .ci/cluster-tests makes such an image where none can be pulled.
ARG BUILD_IMAGE=golang:1.26-bookworm
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BUILD_IMAGE} AS build
WORKDIR /sources
COPY clients/go clients/go
COPY examples/go-raft examples/go-raft
RUN [ -x /usr/local/bin/raft-node ] || CGO_ENABLED=0 go build -C examples/go-raft -o /usr/local/bin/raft-node ./sharded

FROM ${BASE_IMAGE}
COPY --from=build /usr/local/bin/raft-node /usr/local/bin/raft-node
RUN mkdir -p /var/lib/raft /run/rafthttp && chown 65532:65532 /var/lib/raft /run/rafthttp
USER 65532:65532
