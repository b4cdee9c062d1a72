# The rafthttp-helper image, with the tools that the cluster tests need and the sidecar's image should not contain.
# BASE_IMAGE is Debian. If it already has the tools, as in .ci/cluster-tests, the build needs no network.
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BASE_IMAGE}
ARG PACKAGES="curl iptables openssl"
RUN if ! dpkg --status $PACKAGES >/dev/null 2>&1; then \
        apt-get update \
        && apt-get install -y --no-install-recommends $PACKAGES \
        && rm -rf /var/lib/apt/lists/*; \
    fi
COPY create-certificates /usr/local/bin/
