# A production sidecar with mutual TLS, an API token, a metrics port and a disk budget. Copy this file to
# /etc/rafthttp/sidecar.yaml on each member's host. The keys are the options of "rafthttp help sidecar".

# This member. It is the only value that differs between the hosts.
name: a
# All members, with the URLs at which they reach each other. The member and cluster IDs derive from these URLs and the
# cluster token, so choose a token that no other cluster has, and keep both unchanged after the first start.
initial-cluster: a=https://raft-a.example.com:2380,b=https://raft-b.example.com:2380,c=https://raft-c.example.com:2380
initial-cluster-token: production
listen-peer-urls: https://0.0.0.0:2380

# Mutual TLS. The certificate must name this member's host, and allow server and client authentication. The files are
# reloaded when they change.
peer-cert-file: /etc/rafthttp/member.pem
peer-key-file: /etc/rafthttp/member.key
# Whoever has a certificate from this CA may join, so use a CA that signs only for this cluster.
peer-trusted-ca-file: /etc/rafthttp/ca.pem
# Admits only certificates that are valid for one of these hosts, which includes a wildcard such as *.example.com. The
# list is read at the start: before a member joins, add its host on every sidecar. Restart them one at a time, and let
# each member catch up before the next.
peer-cert-allowed-hostname: raft-a.example.com,raft-b.example.com,raft-c.example.com

# The API, to which the Raft node connects. Whoever has the token can act as this member, so give it only to the node.
listen-node: http://127.0.0.1:2381
node-token-file: /etc/rafthttp/token

# /metrics, /healthz and /readyz, without a token. They disclose members and sizes, so admit only your monitoring.
listen-metrics-urls: http://0.0.0.0:2382

# Snapshots in transit. A leader needs room for one snapshot for each follower that catches up at the same time.
snapshot-dir: /var/lib/rafthttp/sidecar/snapshots
max-snapshot-dir-bytes: 16GiB
