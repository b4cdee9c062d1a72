# Adds mutual TLS between the sidecars of docker-compose.yml, or of sidecars.yml with your own node:
#
#   docker compose -f docker-compose.yml -f deploy/compose/tls.yml up
#
# The first start creates throwaway certificates, which last until "down --volumes". If the project directory is not the
# checkout, set RAFTHTTP to the checkout's path. bin/rafthttp-cluster --tls uses this file.

x-sidecar: &sidecar
  depends_on:
    certificates:
      condition: service_completed_successfully
  environment:
    RAFTHTTP_INITIAL_CLUSTER: &members a=https://sidecar-a:2380,b=https://sidecar-b:2380,c=https://sidecar-c:2380
    RAFTHTTP_LISTEN_PEER_URLS: https://0.0.0.0:2380
    RAFTHTTP_PEER_CERT_FILE: /etc/rafthttp/tls/member.pem
    RAFTHTTP_PEER_KEY_FILE: /etc/rafthttp/tls/member.key
    # With a trusted CA, the listener requires client certificates.
    RAFTHTTP_PEER_TRUSTED_CA_FILE: /etc/rafthttp/tls/ca.pem

x-node: &node
  # The node of docker-compose.yml reads the first variable, and your own node the second.
  environment:
    RAFTHTTP_INITIAL_CLUSTER: *members
    RAFT_MEMBERS: *members

services:
  certificates:
    image: rafthttp-helper
    pull_policy: never
    build: ${RAFTHTTP:-.}/deploy/docker/helper
    command: create-certificates sidecar-a sidecar-b sidecar-c
    network_mode: none
    volumes: ["tls-a:/tls/sidecar-a", "tls-b:/tls/sidecar-b", "tls-c:/tls/sidecar-c"]

  sidecar-a:
    <<: *sidecar
    volumes: ["tls-a:/etc/rafthttp/tls:ro"]
  sidecar-b:
    <<: *sidecar
    volumes: ["tls-b:/etc/rafthttp/tls:ro"]
  sidecar-c:
    <<: *sidecar
    volumes: ["tls-c:/etc/rafthttp/tls:ro"]

  node-a: *node
  node-b: *node
  node-c: *node

volumes:
  tls-a:
  tls-b:
  tls-c:
