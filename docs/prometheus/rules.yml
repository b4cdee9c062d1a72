# Alerts for sidecars, relays and programs that embed the library. docs/guides/operations.md says what to do about each.
# Change the values to those of your cluster. They assume an election timeout of 1 s and a scrape every 15 s.
groups:
  - name: rafthttp
    rules:
      - alert: RafthttpDown
        expr: up{job="rafthttp"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not respond to Prometheus"

      - alert: RafthttpNoLeader
        expr: rafthttp_raft_groups{state="leaderless"} > 0
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} sees no leader in {{ $value }} Raft group(s)"

      - alert: RafthttpNoFailureTolerated
        expr: rafthttp_raft_tolerated_failures <= 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "As {{ $labels.instance }} sees it, the cluster has no voter to spare"

      - alert: RafthttpFollowerLags
        expr: rafthttp_raft_follower_lag_seconds > 5
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.member }} is {{ $value | humanizeDuration }} behind its leader"

      - alert: RafthttpElectionsFrequent
        expr: >-
          sum by (instance) (increase(rafthttp_raft_elections_total[15m]))
          > 4 * (sum by (instance) (rafthttp_raft_groups) > 0)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has seen more than 4 elections per group in 15 minutes"

      - alert: RafthttpNoMajority
        expr: >-
          sum by (instance, Local) (etcd_network_active_peers{job="rafthttp"}) + 1
          <= (count by (instance, Local) (etcd_network_active_peers{job="rafthttp"}) + 1) / 2
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "Member {{ $labels.Local }} reaches too few peers for a majority"

      - alert: RafthttpPeerInactive
        expr: etcd_network_active_peers{job="rafthttp"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.Local }} cannot reach member {{ $labels.Remote }}"

      - alert: RafthttpStreamDetached
        expr: >-
          rafthttp_stream_attached == 0
          and on (instance, local, peer) label_replace(
          label_replace(etcd_network_active_peers == 1, "local", "$1", "Local", "(.*)"), "peer", "$1", "Remote", "(.*)")
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Member {{ $labels.local }} reaches member {{ $labels.peer }}, but has no {{ $labels.lane }} stream to it

      - alert: RafthttpStreamsUnsteady
        expr: sum by (instance, local, peer) (increase(rafthttp_closed_streams_total[10m])) > 10
        labels:
          severity: warning
        annotations:
          summary: "Streams from member {{ $labels.local }} to member {{ $labels.peer }} close again and again"

      - alert: RafthttpRoundTripsLong
        expr: >-
          histogram_quantile(0.99, sum by (instance, To, le)
          (rate(etcd_network_peer_round_trip_time_seconds_bucket{job="rafthttp"}[5m]))) > 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One of 100 responses of member {{ $labels.To }} takes longer than {{ $value | humanizeDuration }}"

      - alert: RafthttpPeerSlow
        expr: rafthttp_peer_slow == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Messages from member {{ $labels.local }} to member {{ $labels.peer }} take longer than usual"

      - alert: RafthttpQueueLong
        expr: rafthttp_queued_messages > 1000
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $value }} messages wait on the {{ $labels.lane }} lane from member {{ $labels.local }} to member
            {{ $labels.peer }}

      - alert: RafthttpMessagesDropped
        expr: >-
          sum by (instance, local, peer, direction, lane, reason) (rate(rafthttp_dropped_messages_total
          {reason!~"stream_lost|unreachable|no_route|paused|closed"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Member {{ $labels.local }} drops messages {{ $labels.direction }} member {{ $labels.peer }}
            ({{ $labels.reason }})

      - alert: RafthttpClocksDiffer
        expr: abs(rafthttp_clock_difference_seconds) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clocks of members {{ $labels.local }} and {{ $labels.peer }} differ by {{ $value }} s"

      - alert: RafthttpSnapshotsFail
        expr: increase(etcd_network_snapshot_send_failures{job="rafthttp"}[15m]) > 2
        labels:
          severity: warning
        annotations:
          summary: "Snapshots to member {{ $labels.To }} fail"

      - alert: RafthttpImpersonation
        expr: increase(rafthttp_impersonations_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "Somebody speaks in the name of member {{ $labels.peer }} without its certificate"

      - alert: RafthttpConnectionsRefused
        expr: sum by (instance, reason) (rate(rafthttp_refused_connections_total[5m])) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} closes connections because of a limit ({{ $labels.reason }})"

      - alert: RafthttpFailure
        expr: >-
          sum by (instance, local, peer) (increase(rafthttp_failed_streams_total[10m]))
          + sum by (instance, local, peer) (increase(rafthttp_process_failures_total[10m]))
          + sum by (instance, local, peer) (increase(rafthttp_corrupt_streams_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.local }} failed to handle messages to or from member {{ $labels.peer }}"

      - alert: RafthttpChecksumMismatch
        expr: sum by (instance, local, peer) (increase(rafthttp_checksum_mismatches_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Bytes from member {{ $labels.peer }} to member {{ $labels.local }} were altered on their way"

      - alert: RafthttpHeapFull
        expr: >-
          jvm_memory_pool_collection_used_bytes{job="rafthttp", pool=~".*(Old|Tenured) Gen"}
          / jvm_memory_pool_collection_max_bytes > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The heap of {{ $labels.instance }} is {{ $value | humanizePercentage }} full after a collection"

      - alert: RafthttpNodeDetached
        expr: rafthttp_node_attached == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No node reads the messages of the sidecar {{ $labels.instance }}"

      - alert: RafthttpNodeSlow
        expr: rafthttp_node_backpressured_messages > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The node of the sidecar {{ $labels.instance }} takes messages more slowly than they come"

      - alert: RafthttpSafetyViolated
        expr: rafthttp_safety_violations_total > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has seen a violation of Raft's {{ $labels.property }}"

      - alert: RafthttpMemberUnrouted
        expr: rafthttp_relay_unrouted_members > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The relay {{ $labels.instance }} cannot route {{ $value }} of its cluster's members"

      - alert: RafthttpRelayDrops
        expr: >-
          sum by (instance, from, to, reason) (rate(rafthttp_relay_dropped_messages_total
          {reason!~"stream_lost|unreachable|no_route|paused|closed"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            The relay {{ $labels.instance }} drops messages from member {{ $labels.from }} to member {{ $labels.to }}
            ({{ $labels.reason }})
