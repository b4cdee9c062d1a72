# etcd in one of its versions, for deploy/compose/etcd.yml.
# Has Go, which builds etcd, or has etcd already; .ci/cluster-tests makes such an image where none can be pulled.
ARG BUILD_IMAGE=golang:1.26-bookworm
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BUILD_IMAGE} AS build
ARG ETCD_VERSION=3.7.3
WORKDIR /build
# 3.4 is no Go module, but a package of Debian.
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
