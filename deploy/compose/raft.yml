# A three-member key-value store with one sidecar per node:
#
#   docker compose -f deploy/compose/raft.yml up
#   curl -X PUT -d hello http://127.0.0.1:8181/kv/greeting
#   curl http://127.0.0.1:8183/kv/greeting
#
# RAFT_NODE selects the store: go (examples/etcd-raft), sharded (examples/etcd-raft/sharded, 64 groups), hashicorp
# (examples/hashicorp-raft), rust (examples/raft-rs) or openraft (examples/openraft).
# PORT_PREFIX replaces the 818 in the published ports, and SIDECAR_JAVA_OPTS sets JVM options.
#
# Nodes connect to their sidecars over Unix sockets. The fault tests in docs/design/cluster-tests.md use this file.

x-sidecar: &sidecar
  image: rafthttp
  pull_policy: never
  command: >-
    sidecar --cluster-id 1 --peer a=http://sidecar-a:2380 --peer b=http://sidecar-b:2380 --peer c=http://sidecar-c:2380
  networks: [peers]

x-sidecar-environment: &sidecar-environment
  # Listen on all interfaces, because the container's address changes when it reconnects to the network.
  RAFTHTTP_LISTEN_PEER_URLS: http://0.0.0.0:2380
  RAFTHTTP_LISTEN_NODE: unix:/run/rafthttp/node.sock
  # Log Raft safety violations at ERROR level; see docs/guides/safety-checker.md.
  RAFTHTTP_CHECK_SAFETY: "true"
  JAVA_OPTS: ${SIDECAR_JAVA_OPTS:--Xmx256m}

x-node: &node
  image: rafthttp-${RAFT_NODE:-go}-raft
  pull_policy: never
  entrypoint:
    - /usr/local/bin/raft-node
    - --cluster=1
    - --members=a=http://sidecar-a:2380,b=http://sidecar-b:2380,c=http://sidecar-c:2380
    - --node=unix:/run/rafthttp/node.sock
    - --data=/var/lib/raft/data
    - --listen=0.0.0.0:8080
  # Protect the host from a node that leaks memory.
  mem_limit: 4g
  networks: [clients]

# Only one service builds each image, because Docker fails if parallel builds write the same tag.
services:
  sidecar-a:
    <<: *sidecar
    build: ../..
    environment:
      <<: *sidecar-environment
      RAFTHTTP_MEMBER_ID: a
    volumes: ["socket-a:/run/rafthttp"]
  sidecar-b:
    <<: *sidecar
    environment:
      <<: *sidecar-environment
      RAFTHTTP_MEMBER_ID: b
    volumes: ["socket-b:/run/rafthttp"]
  sidecar-c:
    <<: *sidecar
    environment:
      <<: *sidecar-environment
      RAFTHTTP_MEMBER_ID: c
    volumes: ["socket-c:/run/rafthttp"]

  # depends_on makes Compose stop each node before its sidecar.
  node-a:
    <<: *node
    build:
      context: ../..
      dockerfile: deploy/docker/${RAFT_NODE:-go}-raft/Dockerfile
    depends_on: [sidecar-a]
    command: --id=a
    volumes: ["socket-a:/run/rafthttp", "node-a:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-818}1:8080"]
  node-b:
    <<: *node
    depends_on: [sidecar-b]
    command: --id=b
    volumes: ["socket-b:/run/rafthttp", "node-b:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-818}2:8080"]
  node-c:
    <<: *node
    depends_on: [sidecar-c]
    command: --id=c
    volumes: ["socket-c:/run/rafthttp", "node-c:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-818}3:8080"]

  # A fourth member for every store but the sharded one. Start it with --profile join, then add it:
  #   curl -X PUT -d http://sidecar-d:2380 http://127.0.0.1:8181/members/d
  sidecar-d:
    <<: *sidecar
    profiles: [join]
    command: sidecar --cluster-id 1 --peer d=http://sidecar-d:2380
    environment:
      <<: *sidecar-environment
      RAFTHTTP_MEMBER_ID: d
    volumes: ["socket-d:/run/rafthttp"]
  node-d:
    <<: *node
    profiles: [join]
    depends_on: [sidecar-d]
    command: >-
      --id=d --join --members=a=http://sidecar-a:2380,b=http://sidecar-b:2380,c=http://sidecar-c:2380,d=http://sidecar-d:2380
    volumes: ["socket-d:/run/rafthttp", "node-d:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-818}4:8080"]

networks:
  peers:
  clients:

volumes:
  socket-a:
  socket-b:
  socket-c:
  socket-d:
  node-a:
  node-b:
  node-c:
  node-d:
