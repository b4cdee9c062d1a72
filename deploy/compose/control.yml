# The control group for tests/chaos/README.md: examples/etcd-raft on etcd's own transport, without sidecars.
#
#   docker compose -f deploy/compose/control.yml up
#   curl -X PUT -d hello http://127.0.0.1:8481/kv/greeting
#
# RAFT_NODE=hashicorp with TRANSPORT=tcp selects examples/hashicorp-raft on NetworkTransport instead. PORT_PREFIX
# replaces the 848 in the published ports.
#
# Each node listens on the host name in its peer URL, which extra_hosts maps to 0.0.0.0.

x-node: &node
  image: rafthttp-${RAFT_NODE:-control}-raft
  pull_policy: never
  entrypoint:
    - /usr/local/bin/raft-node
    - --cluster=1
    - --members=a=http://peer-a:2380,b=http://peer-b:2380,c=http://peer-c:2380
    - --node=${TRANSPORT:-etcd}
    - --data=/var/lib/raft/data
    - --listen=0.0.0.0:8080
  # Protect the host from a node that leaks memory.
  mem_limit: 4g

# Only one service builds each image, because Docker fails if parallel builds write the same tag.
services:
  node-a:
    <<: *node
    build:
      context: ../..
      dockerfile: deploy/docker/${RAFT_NODE:-control}-raft/Dockerfile
    command: --id=a
    extra_hosts: ["peer-a:0.0.0.0"]
    networks:
      clients:
      peers:
        aliases: [peer-a]
    volumes: ["node-a:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-848}1:8080"]
  node-b:
    <<: *node
    command: --id=b
    extra_hosts: ["peer-b:0.0.0.0"]
    networks:
      clients:
      peers:
        aliases: [peer-b]
    volumes: ["node-b:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-848}2:8080"]
  node-c:
    <<: *node
    command: --id=c
    extra_hosts: ["peer-c:0.0.0.0"]
    networks:
      clients:
      peers:
        aliases: [peer-c]
    volumes: ["node-c:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-848}3:8080"]

  # An optional fourth member; see raft.yml.
  node-d:
    <<: *node
    profiles: [join]
    command: >-
      --id=d --join --members=a=http://peer-a:2380,b=http://peer-b:2380,c=http://peer-c:2380,d=http://peer-d:2380
    extra_hosts: ["peer-d:0.0.0.0"]
    networks:
      clients:
      peers:
        aliases: [peer-d]
    volumes: ["node-d:/var/lib/raft"]
    ports: ["127.0.0.1:${PORT_PREFIX:-848}4:8080"]

networks:
  # Marked internal so that published ports use the clients network and remain reachable during a partition.
  peers:
    internal: true
  clients:

volumes:
  node-a:
  node-b:
  node-c:
  node-d:
