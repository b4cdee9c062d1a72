# Three sidecars, and a place for the node beside each. A second file must give node-a, node-b and node-c an image or a
# build; see docs/guides/cluster-tests.md. This one names none, so that a mistake cannot start another node.
#
# PORT_PREFIX replaces the 818 in the published ports, and SIDECAR_JAVA_OPTS sets JVM options. CLUSTER_ID, in
# hexadecimal, tells this cluster from other copies of it.

x-sidecar: &sidecar
  # Build it with: docker build -t rafthttp .
  image: rafthttp
  pull_policy: never
  # The members are in the same variable as in docker-compose.yml, so that tls.yml can replace them in both files. Pass
  # them as --peer instead, because a, b and c are the IDs here, and --initial-cluster would derive others.
  entrypoint:
    - sh
    - -c
    - >-
      exec env -u RAFTHTTP_INITIAL_CLUSTER
      /opt/rafthttp/bin/rafthttp sidecar --cluster-id ${CLUSTER_ID:-1} --peer $$RAFTHTTP_INITIAL_CLUSTER
  networks: [peers]

x-sidecar-environment: &sidecar-environment
  RAFTHTTP_INITIAL_CLUSTER: &members a=http://sidecar-a:2380,b=http://sidecar-b:2380,c=http://sidecar-c:2380
  # Listen on all interfaces, because the container's address changes when it reconnects to the network.
  RAFTHTTP_LISTEN_PEER_URLS: http://0.0.0.0:2380
  RAFTHTTP_LISTEN_NODE: unix:/run/rafthttp/node.sock
  # The node may run as any user. No other container has the socket's volume.
  RAFTHTTP_NODE_SOCKET_MODE: "0666"
  # Log Raft safety violations at ERROR level; see docs/guides/safety-checker.md.
  RAFTHTTP_CHECK_SAFETY: ${CHECK_SAFETY:-true}
  JAVA_OPTS: ${SIDECAR_JAVA_OPTS:--Xmx256m}

x-node-environment: &node-environment
  RAFT_CLUSTER_ID: "${CLUSTER_ID:-1}"
  RAFT_MEMBERS: *members
  RAFT_SIDECAR: unix:/run/rafthttp/node.sock
  RAFT_CLIENT_URLS: a=http://127.0.0.1:${PORT_PREFIX:-818}1,b=http://127.0.0.1:${PORT_PREFIX:-818}2,c=http://127.0.0.1:${PORT_PREFIX:-818}3

services:
  sidecar-a:
    <<: *sidecar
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

  # depends_on makes Compose stop each node before its sidecar. With nocopy, the socket's directory keeps the sidecar as
  # its owner, even if the node's image has that directory.
  node-a:
    depends_on: [sidecar-a]
    environment:
      <<: *node-environment
      RAFT_ID: a
    networks: [clients]
    volumes: ["socket-a:/run/rafthttp:nocopy"]
    ports: ["127.0.0.1:${PORT_PREFIX:-818}1:8080"]
  node-b:
    depends_on: [sidecar-b]
    environment:
      <<: *node-environment
      RAFT_ID: b
    networks: [clients]
    volumes: ["socket-b:/run/rafthttp:nocopy"]
    ports: ["127.0.0.1:${PORT_PREFIX:-818}2:8080"]
  node-c:
    depends_on: [sidecar-c]
    environment:
      <<: *node-environment
      RAFT_ID: c
    networks: [clients]
    volumes: ["socket-c:/run/rafthttp:nocopy"]
    ports: ["127.0.0.1:${PORT_PREFIX:-818}3:8080"]

networks:
  peers:
  clients:

volumes:
  socket-a:
  socket-b:
  socket-c:
