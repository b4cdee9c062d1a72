# etcd image for deploy/compose/etcd.yml.
# BUILD_IMAGE must contain either Go or a prebuilt etcd, which .ci/cluster-tests uses for offline builds.
ARG BUILD_IMAGE=golang:1.26-bookworm
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BUILD_IMAGE} AS build
ARG ETCD_VERSION=3.7.4
WORKDIR /build
# etcd 3.4 is not available as a Go module, so install the Debian package.
RUN if [ -x /usr/local/bin/etcd ]; then exit; fi; \
    case $ETCD_VERSION in \
        3.4.*) apt-get update \
            && apt-get install -y --no-install-recommends "etcd-server=$ETCD_VERSION*" \
            && cp /usr/bin/etcd /usr/local/bin ;; \
        *) go mod init etcd \
            && go get "go.etcd.io/etcd/server/v3@v$ETCD_VERSION" \
            && CGO_ENABLED=0 go build -o /usr/local/bin/etcd go.etcd.io/etcd/server/v3 ;; \
    esac

FROM ${BASE_IMAGE}
COPY --from=build /usr/local/bin/etcd /usr/local/bin/etcd
RUN mkdir -p /var/lib/etcd && chown 65532:65532 /var/lib/etcd
USER 65532:65532
WORKDIR /var/lib/etcd
ENTRYPOINT ["/usr/local/bin/etcd"]
