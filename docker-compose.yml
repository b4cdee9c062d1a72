# A replicated key-value store with three Raft nodes, each with its own sidecar:
#
#   docker compose up
#   curl -L -X PUT -d hello http://127.0.0.1:8081/kv/greeting
#   curl http://127.0.0.1:8083/kv/greeting
#
# Each node connects to its sidecar over a Unix socket in a shared volume, and only the sidecars use the peer network.
# A node whose volume was emptied stops. `docker compose down --volumes` deletes all data, for a new cluster.
# CLUSTER_TOKEN tells this cluster from other copies of it. Set it in .env before the first start, and never change it.
# The fault tests in docs/guides/cluster-tests.md use this file.

x-sidecar: &sidecar
  image: rafthttp
  pull_policy: never
  command: sidecar
  networks: [peers]

x-sidecar-environment: &sidecar-environment
  RAFTHTTP_INITIAL_CLUSTER: &members a=http://sidecar-a:2380,b=http://sidecar-b:2380,c=http://sidecar-c:2380
  RAFTHTTP_INITIAL_CLUSTER_TOKEN: &token ${CLUSTER_TOKEN:-etcd-cluster}
  # Listen on all interfaces, because the container's address changes when it reconnects to the network.
  RAFTHTTP_LISTEN_PEER_URLS: http://0.0.0.0:2380
  RAFTHTTP_LISTEN_NODE: unix:/run/rafthttp/node.sock
  # The node may run as any user. No other container has the socket's volume.
  RAFTHTTP_NODE_SOCKET_MODE: "0666"
  # Log Raft safety violations at ERROR level; see docs/guides/safety-checker.md.
  RAFTHTTP_CHECK_SAFETY: "true"
  JAVA_OPTS: ${SIDECAR_JAVA_OPTS:--Xmx256m}

x-node: &node
  image: rafthttp-kvstore
  pull_policy: never
  command: node
  networks: [clients]

x-node-environment: &node-environment
  RAFTHTTP_INITIAL_CLUSTER: *members
  RAFTHTTP_INITIAL_CLUSTER_TOKEN: *token
  RAFTHTTP_NODE: unix:/run/rafthttp/node.sock
  RAFTHTTP_LISTEN_KV: http://0.0.0.0:8080
  # The client URLs as seen from the host. Writes are redirected to the leader's URL.
  RAFTHTTP_KV_URLS: a=http://127.0.0.1:8081,b=http://127.0.0.1:8082,c=http://127.0.0.1:8083
  JAVA_OPTS: ${NODE_JAVA_OPTS:--Xmx256m}

# Only one service builds each image, because Docker fails if parallel builds write the same tag.
services:
  sidecar-a:
    <<: *sidecar
    build: .
    environment:
      <<: *sidecar-environment
      RAFTHTTP_NAME: a
    volumes: ["socket-a:/run/rafthttp"]
  sidecar-b:
    <<: *sidecar
    environment:
      <<: *sidecar-environment
      RAFTHTTP_NAME: b
    volumes: ["socket-b:/run/rafthttp"]
  sidecar-c:
    <<: *sidecar
    environment:
      <<: *sidecar-environment
      RAFTHTTP_NAME: c
    volumes: ["socket-c:/run/rafthttp"]

  # depends_on makes Compose stop each node before its sidecar.
  node-a:
    <<: *node
    build:
      context: .
      dockerfile: deploy/docker/kvstore/Dockerfile
    depends_on: [sidecar-a]
    environment:
      <<: *node-environment
      RAFTHTTP_NAME: a
    volumes: ["socket-a:/run/rafthttp", "node-a:/var/lib/rafthttp"]
    ports: ["127.0.0.1:8081:8080"]
  node-b:
    <<: *node
    depends_on: [sidecar-b]
    environment:
      <<: *node-environment
      RAFTHTTP_NAME: b
    volumes: ["socket-b:/run/rafthttp", "node-b:/var/lib/rafthttp"]
    ports: ["127.0.0.1:8082:8080"]
  node-c:
    <<: *node
    depends_on: [sidecar-c]
    environment:
      <<: *node-environment
      RAFTHTTP_NAME: c
    volumes: ["socket-c:/run/rafthttp", "node-c:/var/lib/rafthttp"]
    ports: ["127.0.0.1:8083:8080"]

networks:
  peers:
  clients:

volumes:
  socket-a:
  socket-b:
  socket-c:
  node-a:
  node-b:
  node-c:
