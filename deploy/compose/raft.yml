# The nodes of our example stores, for the sidecars of sidecars.yml:
#
#   docker compose -f deploy/compose/sidecars.yml -f deploy/compose/raft.yml up
#   curl -X PUT -d hello http://127.0.0.1:8181/kv/greeting
#   curl http://127.0.0.1:8183/kv/greeting
#
# RAFT_NODE selects the store: go (examples/etcd-raft), sharded (examples/etcd-raft/sharded, 64 groups), hashicorp
# (examples/hashicorp-raft), rust (examples/raft-rs) or openraft (examples/openraft).
#
# The fault tests in docs/guides/cluster-tests.md use this file.

x-node: &node
  image: rafthttp-${RAFT_NODE:-go}-raft
  pull_policy: never
  entrypoint:
    - /usr/local/bin/raft-node
    - --cluster=${CLUSTER_ID:-1}
    - --members=a=http://sidecar-a:2380,b=http://sidecar-b:2380,c=http://sidecar-c:2380
    - --node=unix:/run/rafthttp/node.sock
    - --data=/var/lib/raft/data
    - --listen=0.0.0.0:8080
  # Protect the host from a node that leaks memory.
  mem_limit: 4g

# Only one service builds each image, because Docker fails if parallel builds write the same tag.
services:
  sidecar-a:
    build: ../..

  node-a:
    <<: *node
    build:
      context: ../..
      dockerfile: deploy/docker/${RAFT_NODE:-go}-raft/Dockerfile
    command: --id=a
    volumes: ["node-a:/var/lib/raft"]
  node-b:
    <<: *node
    command: --id=b
    volumes: ["node-b:/var/lib/raft"]
  node-c:
    <<: *node
    command: --id=c
    volumes: ["node-c:/var/lib/raft"]

  # A fourth member for every store but the sharded one. Start it with --profile join, then add it:
  #   curl -X PUT -d http://sidecar-d:2380 http://127.0.0.1:8181/members/d
  sidecar-d:
    image: rafthttp
    pull_policy: never
    profiles: [join]
    command: sidecar --cluster-id ${CLUSTER_ID:-1} --member-id d --peer d=http://sidecar-d:2380
    environment:
      RAFTHTTP_LISTEN_PEER_URLS: http://0.0.0.0:2380
      RAFTHTTP_LISTEN_NODE: unix:/run/rafthttp/node.sock
      RAFTHTTP_NODE_SOCKET_MODE: "0666"
      RAFTHTTP_CHECK_SAFETY: ${CHECK_SAFETY:-true}
      JAVA_OPTS: ${SIDECAR_JAVA_OPTS:--Xmx256m}
    networks: [peers]
    volumes: ["socket-d:/run/rafthttp"]
  node-d:
    <<: *node
    profiles: [join]
    depends_on: [sidecar-d]
    command: >-
      --id=d --join --members=a=http://sidecar-a:2380,b=http://sidecar-b:2380,c=http://sidecar-c:2380,d=http://sidecar-d:2380
    networks: [clients]
    volumes: ["socket-d:/run/rafthttp:nocopy", "node-d:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-818}4:8080"]

volumes:
  socket-d:
  node-a:
  node-b:
  node-c:
  node-d:
