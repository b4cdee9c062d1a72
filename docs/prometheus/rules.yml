# Alerts for sidecars, relays and embedded transports. Runbook: docs/guides/operations.md.
# The thresholds assume an election timeout of 1 s and a scrape interval of 15 s.
groups:
  - name: rafthttp
    rules:
      - alert: RafthttpDown
        expr: up{job="rafthttp"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Target is down.
          description: "{{ $labels.instance }} has been unreachable for scrapes for more than 1 minute."

      - alert: RafthttpNoLeader
        expr: rafthttp_raft_groups{state="leaderless"} > 0
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: Raft group has no leader.
          description: "{{ $labels.instance }} sees {{ $value }} Raft groups without a leader."

      - alert: RafthttpNoFailureTolerated
        expr: rafthttp_raft_tolerated_failures <= 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Cluster cannot tolerate another failure.
          description: >-
            {{ $labels.instance }} sees no spare voter. The next member failure will cause a loss of quorum.

      - alert: RafthttpFollowerLags
        expr: rafthttp_raft_follower_lag_seconds > 5
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: Follower is lagging.
          description: "Member {{ $labels.member }} is {{ $value | humanizeDuration }} behind the leader."

      - alert: RafthttpElectionsFrequent
        expr: >-
          sum by (instance) (increase(rafthttp_raft_elections_total[15m]))
          > 4 * (sum by (instance) (rafthttp_raft_groups) > 0)
        labels:
          severity: warning
        annotations:
          summary: High number of leader elections.
          description: >-
            {{ $labels.instance }} has seen {{ $value | humanize }} elections within the last 15 minutes, more than 4
            per group.

      - alert: RafthttpNoMajority
        expr: >-
          sum by (instance, Local) (etcd_network_active_peers{job="rafthttp"}) + 1
          <= (count by (instance, Local) (etcd_network_active_peers{job="rafthttp"}) + 1) / 2
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: Member is connected to an insufficient number of peers.
          description: "Member {{ $labels.Local }} cannot reach a majority of the cluster."

      - alert: RafthttpPeerInactive
        expr: etcd_network_active_peers{job="rafthttp"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Peer is unreachable.
          description: "Member {{ $labels.Local }} cannot reach peer {{ $labels.Remote }}."

      - alert: RafthttpStreamDetached
        expr: >-
          rafthttp_stream_attached == 0
          and on (instance, local, peer) label_replace(
          label_replace(etcd_network_active_peers == 1, "local", "$1", "Local", "(.*)"), "peer", "$1", "Remote", "(.*)")
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Stream to an active peer is down.
          description: "Member {{ $labels.local }} has no {{ $labels.lane }} stream to active peer {{ $labels.peer }}."

      - alert: RafthttpStreamsUnsteady
        expr: sum by (instance, local, peer) (increase(rafthttp_closed_streams_total[10m])) > 10
        labels:
          severity: warning
        annotations:
          summary: Streams are flapping.
          description: >-
            {{ $value | humanize }} streams from member {{ $labels.local }} to peer {{ $labels.peer }} closed within the
            last 10 minutes.

      # Link heartbeats measure the round trip between rafthttp members, and probes measure it otherwise.
      - alert: RafthttpRoundTripsLong
        expr: >-
          histogram_quantile(0.99, sum by (instance, peer, le) (rate(rafthttp_round_trip_seconds_bucket[5m]) or
          label_replace(rate(etcd_network_peer_round_trip_time_seconds_bucket{job="rafthttp"}[5m]),
          "peer", "$1", "To", "(.*)"))) > 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Peer round-trip time is high.
          description: >-
            99th percentile of the round-trip time to peer {{ $labels.peer }} is {{ $value | humanizeDuration }} on
            {{ $labels.instance }}.

      - alert: RafthttpQueueLong
        expr: rafthttp_queued_messages > 1000
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Send queue is filling up.
          description: >-
            {{ $value }} messages are queued on the {{ $labels.lane }} lane from member {{ $labels.local }} to peer
            {{ $labels.peer }}.

      - alert: RafthttpMessagesDropped
        expr: >-
          sum by (instance, local, peer, direction, lane, reason) (rate(rafthttp_dropped_messages_total
          {reason!~"stream_lost|unreachable|closed"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Messages are being dropped.
          description: >-
            Member {{ $labels.local }} is dropping {{ $value | humanize }} messages per second {{ $labels.direction }}
            peer {{ $labels.peer }} ({{ $labels.reason }}).

      - alert: RafthttpClocksDiffer
        expr: abs(rafthttp_clock_difference_seconds) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Clock skew detected.
          description: >-
            The clocks of member {{ $labels.local }} and peer {{ $labels.peer }} differ by
            {{ $value | humanizeDuration }}.

      - alert: RafthttpSnapshotsFail
        expr: increase(etcd_network_snapshot_send_failures{job="rafthttp"}[15m]) > 2
        labels:
          severity: warning
        annotations:
          summary: Snapshot transfers are failing.
          description: "{{ $value | humanize }} snapshots to peer {{ $labels.To }} failed within the last 15 minutes."

      - alert: RafthttpImpersonation
        expr: increase(rafthttp_impersonations_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          summary: Peer certificate does not match the member ID.
          description: >-
            {{ $labels.instance }} rejected requests that claimed to be from peer {{ $labels.peer }} without its
            certificate.

      - alert: RafthttpPeerConnectionsRejected
        expr: sum by (instance, reason) (rate(rafthttp_rejected_peer_connections_total[5m])) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Connection limit reached.
          description: >-
            {{ $labels.instance }} is rejecting {{ $value | humanize }} connections per second ({{ $labels.reason }}).

      - alert: RafthttpFailure
        expr: >-
          sum by (instance, local, peer) (increase(rafthttp_failed_streams_total[10m]))
          + sum by (instance, local, peer) (increase(rafthttp_process_failures_total[10m]))
          + sum by (instance, local, peer) (increase(rafthttp_corrupt_streams_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: Message processing is failing.
          description: >-
            Member {{ $labels.local }} had {{ $value | humanize }} stream or callback failures with peer
            {{ $labels.peer }} within the last 10 minutes.

      - alert: RafthttpChecksumMismatch
        expr: sum by (instance, local, peer) (increase(rafthttp_checksum_mismatches_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: Data was corrupted in transit.
          description: "Member {{ $labels.local }} detected checksum mismatches in data from peer {{ $labels.peer }}."

      - alert: RafthttpHeapFull
        expr: >-
          jvm_memory_pool_collection_used_bytes{job="rafthttp", pool=~".*(Old|Tenured) Gen"}
          / jvm_memory_pool_collection_max_bytes > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: JVM heap is almost full.
          description: >-
            The old generation of {{ $labels.instance }} is {{ $value | humanizePercentage }} full after garbage
            collection.

      - alert: RafthttpNodeDetached
        expr: rafthttp_node_attached == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: Sidecar has no Raft node.
          description: "No Raft node is attached to sidecar {{ $labels.instance }}."

      - alert: RafthttpNodeSlow
        expr: rafthttp_node_backpressured_messages > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Raft node is not keeping up.
          description: >-
            Sidecar {{ $labels.instance }} is applying backpressure to its peers because its node reads too slowly.

      - alert: RafthttpNodeLosesMessages
        expr: rate(rafthttp_node_in_doubt_messages_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Messages are lost between sidecar and node.
          description: "Sidecar {{ $labels.instance }} fails to deliver {{ $value | humanize }} messages per second."

      # Lower the threshold if your certificates are renewed less than two weeks before they expire.
      - alert: RafthttpCertificateExpiring
        expr: rafthttp_certificate_expiry_timestamp_seconds - time() > 0 < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: TLS certificate expires soon.
          description: >-
            {{ $labels.file }} on {{ $labels.instance }}, or one of its issuers, expires in
            {{ $value | humanizeDuration }}.

      - alert: RafthttpCertificateExpired
        expr: rafthttp_certificate_expiry_timestamp_seconds <= time()
        labels:
          severity: critical
        annotations:
          summary: TLS certificate has expired.
          description: "{{ $labels.file }} on {{ $labels.instance }}, or one of its issuers, has expired."

      - alert: RafthttpSafetyViolated
        expr: rafthttp_safety_violations_total > 0
        labels:
          severity: critical
        annotations:
          summary: Raft safety property violated.
          description: "{{ $labels.instance }} has detected a violation of {{ $labels.property }}."

      - alert: RafthttpMemberUnrouted
        expr: rafthttp_relay_unrouted_members > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Relay cannot route a member.
          description: "Relay {{ $labels.instance }} has no route to {{ $value }} members of its cluster."

      - alert: RafthttpRelayDrops
        expr: >-
          sum by (instance, from, to, reason) (rate(rafthttp_relay_dropped_messages_total
          {reason!~"stream_lost|unreachable|closed"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Relay is dropping messages.
          description: >-
            Relay {{ $labels.instance }} is dropping {{ $value | humanize }} messages per second from member
            {{ $labels.from }} to member {{ $labels.to }} ({{ $labels.reason }}).
