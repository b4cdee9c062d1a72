# Three unmodified etcd members, each with its own relay:
#
#   docker compose -f deploy/compose/etcd.yml up
#   ETCDCTL_API=3 etcdctl --endpoints 127.0.0.1:12379,127.0.0.1:22379,127.0.0.1:32379 endpoint status
#
# Set ETCD_VERSION when building the images to select the etcd version, for example ETCD_VERSION=3.5.30.
# CLUSTER_TOKEN tells this cluster from other copies of it.
#
# Each member shares a private network with its relay, where all peer names resolve to the relay. Traffic flows etcd ->
# relay -> relay -> etcd. Relays buffer incoming snapshots in /var/lib/rafthttp; see docs/guides/relay.md#snapshots.

x-relay: &relay
  image: rafthttp
  pull_policy: never
  command: relay

x-relay-environment: &relay-environment
  RAFTHTTP_INITIAL_CLUSTER: &frontends a=http://frontend-a:2371,b=http://frontend-b:2372,c=http://frontend-c:2373
  RAFTHTTP_INITIAL_CLUSTER_TOKEN: &token ${CLUSTER_TOKEN:-etcd-cluster}
  RAFTHTTP_LISTEN_NODE: http://127.0.0.1:2381
  # Log Raft safety violations at ERROR level; see docs/guides/safety-checker.md.
  RAFTHTTP_CHECK_SAFETY: "true"
  JAVA_OPTS: -Xmx256m

x-etcd: &etcd
  image: rafthttp-etcd
  pull_policy: never

x-etcd-environment: &etcd-environment
  ETCD_INITIAL_CLUSTER: *frontends
  ETCD_INITIAL_CLUSTER_TOKEN: *token
  ETCD_INITIAL_CLUSTER_STATE: new
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_DATA_DIR: /var/lib/etcd/data
  # Prevent a partitioned member from triggering an election when it rejoins.
  ETCD_PRE_VOTE: "true"
  ETCD_LOGGER: zap

# Only one service builds each image, because Docker fails if parallel builds write the same tag.
services:
  relay-a:
    <<: *relay
    build: ../..
    environment:
      <<: *relay-environment
      RAFTHTTP_LOCAL: a
      RAFTHTTP_TARGETS: a=http://etcd-a:2380
      RAFTHTTP_LISTEN_UPLINK: http://0.0.0.0:2480
      RAFTHTTP_UPLINKS: b=http://relay-b:2480,c=http://relay-c:2480
    networks:
      peers:
      member-a: &member-network
        aliases: [frontend-a, frontend-b, frontend-c]
  relay-b:
    <<: *relay
    environment:
      <<: *relay-environment
      RAFTHTTP_LOCAL: b
      RAFTHTTP_TARGETS: b=http://etcd-b:2380
      RAFTHTTP_LISTEN_UPLINK: http://0.0.0.0:2480
      RAFTHTTP_UPLINKS: a=http://relay-a:2480,c=http://relay-c:2480
    networks:
      peers:
      member-b: *member-network
  relay-c:
    <<: *relay
    environment:
      <<: *relay-environment
      RAFTHTTP_LOCAL: c
      RAFTHTTP_TARGETS: c=http://etcd-c:2380
      RAFTHTTP_LISTEN_UPLINK: http://0.0.0.0:2480
      RAFTHTTP_UPLINKS: a=http://relay-a:2480,b=http://relay-b:2480
    networks:
      peers:
      member-c: *member-network

  # depends_on makes Compose stop each member before its relay.
  etcd-a:
    <<: *etcd
    build:
      context: ../docker/etcd
      args:
        ETCD_VERSION: ${ETCD_VERSION:-3.7.4}
    depends_on: [relay-a]
    environment:
      <<: *etcd-environment
      ETCD_NAME: a
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://frontend-a:2371
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:12379
    networks: [member-a]
    volumes: ["etcd-a:/var/lib/etcd"]
    ports: ["127.0.0.1:12379:2379"]
  etcd-b:
    <<: *etcd
    depends_on: [relay-b]
    environment:
      <<: *etcd-environment
      ETCD_NAME: b
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://frontend-b:2372
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:22379
    networks: [member-b]
    volumes: ["etcd-b:/var/lib/etcd"]
    ports: ["127.0.0.1:22379:2379"]
  etcd-c:
    <<: *etcd
    depends_on: [relay-c]
    environment:
      <<: *etcd-environment
      ETCD_NAME: c
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://frontend-c:2373
      ETCD_ADVERTISE_CLIENT_URLS: http://127.0.0.1:32379
    networks: [member-c]
    volumes: ["etcd-c:/var/lib/etcd"]
    ports: ["127.0.0.1:32379:2379"]

networks:
  peers:
  member-a:
  member-b:
  member-c:

volumes:
  etcd-a:
  etcd-b:
  etcd-c:
