openapi: 3.1.0
info:
  title: rafthttp sidecar API
  version: "1"
  description: |
    The HTTP API that a sidecar serves at `--listen-node`. docs/reference/http-api.md explains it.

    IDs are hexadecimal without leading zeros, except in JSON messages. Those follow protobuf's JSON mapping of
    `raftpb.Message`, in which all 64-bit numbers are decimal strings.

    Every path that supports GET, except `/v1/session`, also supports HEAD.
servers:
  - url: http://127.0.0.1:2381
  - url: https://127.0.0.1:2381
    description: If the sidecar was started with `--node-cert-file`.
security:
  - {}
  - token: []
paths:
  /v1/session:
    get:
      operationId: openSession
      summary: Upgrade the connection to the node's session protocol (docs/reference/session.md).
      description: "Needs the headers `Connection: Upgrade` and `Upgrade: rafthttp-session`."
      responses:
        "101":
          description: The connection now carries the frames of session.proto.
        "426": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
        default: {$ref: "#/components/responses/Rejected"}
  /v1/events:
    get:
      operationId: readEvents
      summary: Read events, as server-sent events.
      description: |
        The first event is `run`, with an ID of this run of the sidecar. The Event schema lists the others.
        `missed` gives the number of events that are no longer retained.
      parameters:
        - $ref: "#/components/parameters/LastEventId"
      responses:
        "200":
          description: |
            Events, for as long as the connection lasts. Each event is the lines `id: ID`, `event: NAME` and `data: JSON`, and an
            empty line. The JSON is an Event, on one line. An idle stream carries a comment line every 15 s.
          content:
            text/event-stream:
              schema:
                description: One event of the stream.
                type: object
                required: [id, event, data]
                additionalProperties: false
                properties:
                  id: {$ref: "#/components/schemas/EventId"}
                  event:
                    type: string
                  data:
                    type: string
                    contentMediaType: application/json
                    contentSchema: {$ref: "#/components/schemas/Event"}
        "400": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
        default: {$ref: "#/components/responses/Rejected"}
  /v1/snapshot-rate:
    get:
      operationId: snapshotRate
      summary: Get the rate limit for outgoing snapshots.
      responses:
        "200": {$ref: "#/components/responses/SnapshotRate"}
        default: {$ref: "#/components/responses/Rejected"}
    put:
      operationId: setSnapshotRate
      summary: Change the rate limit until the next restart. Also applies to snapshots in flight.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SnapshotRate"}
      responses:
        "200": {$ref: "#/components/responses/SnapshotRate"}
        "400": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        default: {$ref: "#/components/responses/Rejected"}
  /v1/tap:
    parameters:
      - name: from
        in: query
        schema: {$ref: "#/components/schemas/Id"}
      - name: to
        in: query
        schema: {$ref: "#/components/schemas/Id"}
      - name: group
        in: query
        description: 0 selects messages outside of groups.
        schema: {$ref: "#/components/schemas/Uint64"}
      - name: type
        in: query
        schema: {$ref: "#/components/schemas/MessageType"}
    get:
      operationId: tap
      summary: Watch every message that is sent or received, one per line.
      responses:
        "200":
          description: |
            Lines, for as long as the connection lasts: text or, with `Accept` of JSON, objects. A slow reader misses
            lines, and receives the number of missed lines instead. An idle stream carries an empty line every 15 s, or
            in JSON a space before the next object.
          content:
            text/plain:
              schema:
                type: string
            application/json:
              schema: {$ref: "#/components/schemas/TapLine"}
        "400": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
        default: {$ref: "#/components/responses/Rejected"}
  /v1/faults:
    get:
      operationId: faults
      summary: Get the fault rules and their counters.
      description: docs/guides/fault-testing.md explains the rules. The sidecar must be started with `--enable-faults`.
      responses:
        "200": {$ref: "#/components/responses/Faults"}
        "403": {$ref: "#/components/responses/NotEnabled"}
        default: {$ref: "#/components/responses/Rejected"}
    put:
      operationId: setFaults
      summary: Replace all fault rules.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/FaultPlan"}
      responses:
        "200": {$ref: "#/components/responses/Faults"}
        "400": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/NotEnabled"}
        "413": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        default: {$ref: "#/components/responses/Rejected"}
    delete:
      operationId: endFaults
      summary: Remove all fault rules. Messages that are already delayed are still delivered.
      responses:
        "204":
          description: All rules were removed.
        "403": {$ref: "#/components/responses/NotEnabled"}
        default: {$ref: "#/components/responses/Rejected"}
  /v1/safety:
    get:
      operationId: safety
      summary: List the Raft safety violations found in this member's messages.
      description: docs/guides/safety-checker.md explains the properties. The sidecar must be started with `--check-safety`.
      responses:
        "200":
          description: The violations found so far.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SafetyReport"}
        "403": {$ref: "#/components/responses/NotEnabled"}
        default: {$ref: "#/components/responses/Rejected"}
    delete:
      operationId: forgetSafety
      summary: Reset the safety checker, for example after the cluster is recreated with the same IDs.
      responses:
        "204":
          description: The checker was reset.
        "403": {$ref: "#/components/responses/NotEnabled"}
        default: {$ref: "#/components/responses/Rejected"}
  /v1/status:
    get:
      operationId: status
      summary: Get the status of this member, its node and its peers.
      responses:
        "200":
          description: The current state.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Status"}
        "503": {$ref: "#/components/responses/Error"}
        default: {$ref: "#/components/responses/Rejected"}
  /v1/groups:
    get:
      operationId: groups
      summary: List the groups with traffic in the last five minutes, and their leaders.
      responses:
        "200":
          description: The groups, in the order of their IDs.
          content:
            application/json:
              schema:
                type: object
                required: [groups]
                additionalProperties: false
                properties:
                  groups:
                    type: array
                    items: {$ref: "#/components/schemas/RaftGroup"}
        default: {$ref: "#/components/responses/Rejected"}
  /version:
    get:
      operationId: version
      summary: Get the announced etcd versions and the sidecar version.
      responses:
        "200":
          description: The versions.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Version"}
        default: {$ref: "#/components/responses/Rejected"}
  /metrics:
    get:
      operationId: metrics
      summary: Get Prometheus metrics.
      responses:
        "200":
          description: Prometheus' text format. docs/reference/metrics.md lists the metrics.
          content:
            text/plain:
              schema:
                type: string
        default: {$ref: "#/components/responses/Rejected"}
  /:
    get:
      operationId: dashboard
      summary: Get the cluster dashboard. See docs/guides/operations.md.
      description: The dashboard and its files need no token. The dashboard asks the user for it.
      security: []
      responses:
        "200":
          description: The dashboard.
          headers:
            Content-Security-Policy:
              description: The dashboard runs only its own scripts, and talks only to this API.
              required: true
              schema:
                type: string
          content:
            text/html:
              schema:
                type: string
        default: {$ref: "#/components/responses/Rejected"}
  /healthz:
    get:
      operationId: health
      summary: Check that the sidecar is running and no transport thread is stuck.
      security: []
      responses:
        "200": {$ref: "#/components/responses/Ok"}
        "503": {$ref: "#/components/responses/Error"}
        default: {$ref: "#/components/responses/Rejected"}
  /readyz:
    get:
      operationId: readiness
      summary: Check that a node is attached and the sidecar is not shutting down.
      security: []
      responses:
        "200": {$ref: "#/components/responses/Ok"}
        "503": {$ref: "#/components/responses/Error"}
        default: {$ref: "#/components/responses/Rejected"}
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: Required if the sidecar was started with `--node-token-file`.
  parameters:
    LastEventId:
      name: Last-Event-ID
      in: header
      description: |
        The last event that the reader has seen. Without it, the response has only new events. If it is from another run, the response
        contains all retained events of this run, and `run` names the other run as `previousRun`.
      schema: {$ref: "#/components/schemas/EventId"}
  responses:
    Rejected:
      description: |
        Possible for any request. 401, with `WWW-Authenticate`: the token is missing or wrong. 403: a web page of
        another site caused the request, other than by a link to the dashboard, or, without a token, its `Host` is not
        loopback. 405, with `Allow`: the path does not support this method.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Ok:
      description: The check passed.
      content:
        application/json:
          schema:
            type: object
            required: [ok]
            additionalProperties: false
            properties:
              ok:
                const: true
    Error:
      description: The request failed. The error describes the cause.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    NotEnabled:
      description: The sidecar was started without the option that the error names, or the request is `Rejected`.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Faults:
      description: The seed, and the rules with their counters.
      content:
        application/json:
          schema:
            type: object
            required: [seed, rules]
            additionalProperties: false
            properties:
              seed: {$ref: "#/components/schemas/Seed"}
              rules:
                type: array
                items: {$ref: "#/components/schemas/ActiveFaultRule"}
    SnapshotRate:
      description: The current limit.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/SnapshotRate"}
  schemas:
    Version:
      type: object
      required: [etcdserver, etcdcluster, rafthttp]
      additionalProperties: false
      properties:
        etcdserver:
          type: string
          description: The version of etcd that the sidecar announces, from `--server-version`.
          examples: ["3.6.0"]
        etcdcluster:
          type: string
          description: The lowest version of a peer that the sidecar accepts.
          examples: ["3.0.0"]
        rafthttp:
          type: string
          description: The version of the sidecar.
          examples: ["0.4.0"]
        commit:
          type: string
          description: The Git commit, with `-dirty` if files were modified. Absent if the build had no repository.
          examples: ["0123456789ab"]
    Id:
      type: string
      description: Lowercase hexadecimal without leading zeros, and not 0.
      pattern: "^[1-9a-f][0-9a-f]{0,15}$"
      examples: [8e9e05c52164694d]
    Group:
      description: A Raft group ID, decimal and below 2^64. The field is absent outside of groups.
      type: string
      format: positive-uint64
      pattern: "^[1-9][0-9]{0,19}$"
    Count:
      type: integer
      minimum: 0
    Counts:
      description: Counts by key, such as a reason or a status code.
      type: object
      additionalProperties: {$ref: "#/components/schemas/Count"}
    Ids:
      type: array
      items: {$ref: "#/components/schemas/Id"}
    NonNegative:
      type: number
      minimum: 0
    Message:
      description: |
        protobuf's JSON mapping of raftpb.Message, with etcd's names. raft-rs' `request_snapshot` is field 13, which etcd calls
        `vote`. Unknown fields, such as raft-rs' fields 14 to 16, are kept in `unknownFields`.
      type: object
      additionalProperties: false
      properties:
        type:
          description: The type name, or the number of an unknown type.
          anyOf:
            - $ref: "#/components/schemas/MessageType"
            - $ref: "#/components/schemas/Number"
        to: {$ref: "#/components/schemas/Uint64"}
        from: {$ref: "#/components/schemas/Uint64"}
        term: {$ref: "#/components/schemas/Uint64"}
        logTerm: {$ref: "#/components/schemas/Uint64"}
        index: {$ref: "#/components/schemas/Uint64"}
        entries:
          type: array
          items: {$ref: "#/components/schemas/Entry"}
        commit: {$ref: "#/components/schemas/Uint64"}
        snapshot: {$ref: "#/components/schemas/Snapshot"}
        reject:
          type: boolean
        rejectHint: {$ref: "#/components/schemas/Uint64"}
        context: {$ref: "#/components/schemas/Bytes"}
        vote: {$ref: "#/components/schemas/Uint64"}
        responses:
          type: array
          items: {$ref: "#/components/schemas/Message"}
        unknownFields: {$ref: "#/components/schemas/UnknownFields"}
    MessageType:
      type: string
      enum:
        - MsgHup
        - MsgBeat
        - MsgProp
        - MsgApp
        - MsgAppResp
        - MsgVote
        - MsgVoteResp
        - MsgSnap
        - MsgHeartbeat
        - MsgHeartbeatResp
        - MsgUnreachable
        - MsgSnapStatus
        - MsgCheckQuorum
        - MsgTransferLeader
        - MsgTimeoutNow
        - MsgReadIndex
        - MsgReadIndexResp
        - MsgPreVote
        - MsgPreVoteResp
        - MsgStorageAppend
        - MsgStorageAppendResp
        - MsgStorageApply
        - MsgStorageApplyResp
        - MsgForgetLeader
    EntryType:
      type: string
      enum: [EntryNormal, EntryConfChange, EntryConfChangeV2]
    Number:
      type: integer
      format: int32
      minimum: -2147483648
      maximum: 2147483647
    Entry:
      type: object
      additionalProperties: false
      properties:
        Type:
          description: The type name, or the number of an unknown type.
          anyOf:
            - $ref: "#/components/schemas/EntryType"
            - $ref: "#/components/schemas/Number"
        Term: {$ref: "#/components/schemas/Uint64"}
        Index: {$ref: "#/components/schemas/Uint64"}
        Data: {$ref: "#/components/schemas/Bytes"}
        unknownFields: {$ref: "#/components/schemas/UnknownFields"}
    Snapshot:
      type: object
      additionalProperties: false
      properties:
        data: {$ref: "#/components/schemas/Bytes"}
        metadata:
          type: object
          additionalProperties: false
          properties:
            conf_state: {$ref: "#/components/schemas/ConfState"}
            index: {$ref: "#/components/schemas/Uint64"}
            term: {$ref: "#/components/schemas/Uint64"}
            unknownFields: {$ref: "#/components/schemas/UnknownFields"}
        unknownFields: {$ref: "#/components/schemas/UnknownFields"}
    ConfState:
      type: object
      additionalProperties: false
      properties:
        voters: {$ref: "#/components/schemas/Uint64s"}
        learners: {$ref: "#/components/schemas/Uint64s"}
        voters_outgoing: {$ref: "#/components/schemas/Uint64s"}
        learners_next: {$ref: "#/components/schemas/Uint64s"}
        auto_leave:
          type: boolean
        unknownFields: {$ref: "#/components/schemas/UnknownFields"}
    Uint64:
      description: Decimal without leading zeros, below 2^64. In a message, the sidecar also reads a number.
      type: string
      format: uint64
      pattern: "^(0|[1-9][0-9]{0,19})$"
    Uint64s:
      type: array
      items: {$ref: "#/components/schemas/Uint64"}
    Bytes:
      type: string
      format: byte
      contentEncoding: base64
    UnknownFields:
      description: The wire bytes of fields that raft.proto does not define.
      type: string
      format: protobuf-fields
      contentEncoding: base64
    Error:
      type: object
      required: [error]
      additionalProperties: false
      properties:
        error:
          type: string
    SnapshotRate:
      type: object
      required: [bytesPerSecond]
      additionalProperties: false
      properties:
        bytesPerSecond:
          description: 0 for no limit.
          anyOf:
            - type: integer
              minimum: 0
              maximum: 0
            - type: integer
              minimum: 32768
              maximum: 1000000000000000
    Dialect:
      type: string
      enum: [push, etcd]
    EventId:
      type: string
      format: event-id
      pattern: "^[0-9a-f]{16}-[0-9]{1,18}-[0-9]{1,18}$"
      examples: [19cba4b6f0e52c1d-17-12]
    Run:
      description: The ID of a run of the sidecar.
      type: string
      pattern: "^[0-9a-f]{16}$"
      examples: [19cba4b6f0e52c1d]
    Time:
      type: string
      format: date-time
    Seed:
      type: integer
      minimum: -9007199254740991
      maximum: 9007199254740991
    FaultPlan:
      description: The first rule that fires for a message applies. The same seed and messages produce the same faults.
      type: object
      required: [rules]
      additionalProperties: false
      properties:
        seed: {$ref: "#/components/schemas/Seed"}
        rules:
          type: array
          maxItems: 100
          items: {$ref: "#/components/schemas/FaultRule"}
    FaultRule:
      description: Without `from`, `to`, `group`, `types` and `lane`, the rule matches all messages.
      type: object
      required: [action]
      additionalProperties: false
      properties:
        from: {$ref: "#/components/schemas/Id"}
        to: {$ref: "#/components/schemas/Id"}
        group:
          description: 0 selects messages outside of groups.
          $ref: "#/components/schemas/Uint64"
        types:
          type: array
          items: {$ref: "#/components/schemas/MessageType"}
        lane: {$ref: "#/components/schemas/LaneName"}
        probability: {$ref: "#/components/schemas/Probability"}
        action: {$ref: "#/components/schemas/FaultAction"}
        delay: {$ref: "#/components/schemas/ShortTime"}
        jitter: {$ref: "#/components/schemas/ShortTime"}
        bytesPerSecond: {$ref: "#/components/schemas/PositiveCount"}
        limit: {$ref: "#/components/schemas/PositiveCount"}
    ActiveFaultRule:
      description: A rule with its counters.
      type: object
      required: [action, probability, matched, applied, overflowed]
      additionalProperties: false
      properties:
        from: {$ref: "#/components/schemas/Id"}
        to: {$ref: "#/components/schemas/Id"}
        group:
          description: 0 selects messages outside of groups.
          $ref: "#/components/schemas/Uint64"
        types:
          type: array
          items: {$ref: "#/components/schemas/MessageType"}
        lane: {$ref: "#/components/schemas/LaneName"}
        probability: {$ref: "#/components/schemas/Probability"}
        action: {$ref: "#/components/schemas/FaultAction"}
        delay: {$ref: "#/components/schemas/ShortTime"}
        jitter: {$ref: "#/components/schemas/ShortTime"}
        bytesPerSecond: {$ref: "#/components/schemas/PositiveCount"}
        limit: {$ref: "#/components/schemas/PositiveCount"}
        matched:
          description: The number of messages that matched the rule.
          $ref: "#/components/schemas/Count"
        applied:
          description: The number of messages to which the action was applied.
          $ref: "#/components/schemas/Count"
        overflowed:
          description: The number of messages that were dropped because too many were already delayed.
          $ref: "#/components/schemas/Count"
    FaultAction:
      type: string
      enum: [drop, delay, duplicate, reorder, cut, throttle]
    LaneName:
      type: string
      enum: [msgapp, message, pipeline]
    Probability:
      type: number
      minimum: 0
      maximum: 1
    PositiveCount:
      type: integer
      minimum: 1
      maximum: 9007199254740991
    ShortTime:
      description: A number with a unit, from 1 ms to an hour.
      type: string
      pattern: "^(([1-9][0-9]{0,5}|[12][0-9]{6}|3[0-5][0-9]{5}|3600000)ms|([1-9][0-9]{0,2}|[12][0-9]{3}|3[0-5][0-9]{2}|3600)s)$"
      examples: [200ms]
    SafetyReport:
      type: object
      required: [messages, checked, skipped, count, violations]
      additionalProperties: false
      properties:
        messages:
          description: The number of messages that were observed.
          $ref: "#/components/schemas/Count"
        checked:
          description: The number of messages to which a rule applied. If it is 0, the absence of violations proves nothing.
          $ref: "#/components/schemas/Count"
        skipped:
          description: The number of messages that their sender marked as unchecked.
          $ref: "#/components/schemas/Count"
        count:
          description: The number of violations.
          $ref: "#/components/schemas/Count"
        violations:
          description: The first 100 violations.
          type: array
          items: {$ref: "#/components/schemas/Violation"}
    Violation:
      description: Two messages that contradict each other.
      type: object
      required: [property, description, first, second]
      additionalProperties: false
      properties:
        property: {$ref: "#/components/schemas/SafetyProperty"}
        group: {$ref: "#/components/schemas/Group"}
        description:
          type: string
        first: {$ref: "#/components/schemas/Observation"}
        second: {$ref: "#/components/schemas/Observation"}
    SafetyProperty:
      type: string
      enum:
        - election-safety
        - single-vote
        - leader-append-only
        - log-matching
        - leader-completeness
        - current-term
        # Only in a test cluster.
        - election-quorum
        - commit-quorum
        - election-restriction
        - durable-log
        - durable-term
        - consistency-check
        - current-leader
        - state-machine-safety
    Observation:
      description: A message and the sender state that it implies.
      type: object
      required: [time, from, to, type, term, says]
      additionalProperties: false
      properties:
        time: {$ref: "#/components/schemas/Time"}
        from: {$ref: "#/components/schemas/Id"}
        to: {$ref: "#/components/schemas/Id"}
        type: {$ref: "#/components/schemas/MessageType"}
        term: {$ref: "#/components/schemas/Count"}
        says:
          type: string
    Event:
      description: The data of an event. The title of each schema is the event's name.
      oneOf:
        - title: run
          type: object
          required: [run, started]
          additionalProperties: false
          properties:
            run: {$ref: "#/components/schemas/Run"}
            started: {$ref: "#/components/schemas/Time"}
            previousRun: {$ref: "#/components/schemas/Run"}
        - title: unreachable, peer-active, peer-inactive
          type: object
          required: [peer, time]
          additionalProperties: false
          properties:
            peer: {$ref: "#/components/schemas/Id"}
            time: {$ref: "#/components/schemas/Time"}
        - title: node-attached, node-detached, replica-failed, member-stopped
          description: A change of this member's node. Only the Java libraries report the last two.
          type: object
          required: [member, time]
          additionalProperties: false
          properties:
            member: {$ref: "#/components/schemas/Id"}
            reason:
              description: Absent in `node-attached`.
              type: string
            time: {$ref: "#/components/schemas/Time"}
        - title: outage
          description: An outage has begun or ended, or its cause or takeover has changed. `member` and `started` identify it.
          type: object
          required: [outage, time]
          additionalProperties: false
          properties:
            outage: {$ref: "#/components/schemas/RaftOutage"}
            time: {$ref: "#/components/schemas/Time"}
        - title: election
          description: An election was won.
          type: object
          required: [election, time]
          additionalProperties: false
          properties:
            election: {$ref: "#/components/schemas/RaftElection"}
            time: {$ref: "#/components/schemas/Time"}
        - title: elections
          description: Replaces `election` when groups other than 0 elect leaders within a second of each other.
          type: object
          required: [elections, takeover, time]
          additionalProperties: false
          properties:
            elections: {$ref: "#/components/schemas/Count"}
            takeover: {$ref: "#/components/schemas/RaftTakeover"}
            time: {$ref: "#/components/schemas/Time"}
        - title: message-dropped
          type: object
          required: [reason, messages, total, type, from, to, error, time]
          additionalProperties: false
          properties:
            reason:
              description: Such as `too_large`, `malformed`, `from_mismatch` or `unknown_peer`.
              type: string
            error:
              description: Why the last such message was dropped.
              type: string
            messages:
              description: The number of such messages since the previous event.
              type: integer
              minimum: 1
            total:
              description: The number of messages with this reason in this run.
              type: integer
              minimum: 1
            type:
              description: The type of the last such message. An unknown type is `type` followed by its number.
              type: string
            from:
              description: The `from` of that message; 0 if it has none. In a group, this member.
              type: string
            to:
              description: The `to` of that message; 0 if it has none. In a group, the member.
              type: string
            group: {$ref: "#/components/schemas/Group"}
            time: {$ref: "#/components/schemas/Time"}
        - title: snapshot-progress
          type: object
          required: [id, peer, state, bytes, retries, time]
          additionalProperties: false
          properties:
            id:
              type: string
            peer: {$ref: "#/components/schemas/Id"}
            state:
              enum: [sending, finished, failed]
            group: {$ref: "#/components/schemas/Group"}
            bytes:
              description: How much of the snapshot data the peer has stored.
              $ref: "#/components/schemas/Count"
            totalBytes:
              description: The length of the snapshot data, once it is known.
              $ref: "#/components/schemas/Count"
            phase:
              enum: [queued, resuming, transferring, completing, waiting]
            bytesPerSecond: {$ref: "#/components/schemas/Count"}
            remainingSeconds:
              description: The estimated remaining time when the event was emitted.
              $ref: "#/components/schemas/NonNegative"
            retries: {$ref: "#/components/schemas/Counts"}
            lastError:
              description: The cause of the last retry.
              type: string
            error:
              description: The cause of the failure.
              type: string
            time: {$ref: "#/components/schemas/Time"}
        - title: snapshot-receiving
          type: object
          required: [id, peer, phase, bytes, bytesPerSecond, retries, time]
          additionalProperties: false
          properties:
            id:
              type: string
            peer: {$ref: "#/components/schemas/Id"}
            group: {$ref: "#/components/schemas/Group"}
            bytes: {$ref: "#/components/schemas/Count"}
            totalBytes: {$ref: "#/components/schemas/Count"}
            phase:
              enum: [queued, resuming, transferring, completing, waiting]
            bytesPerSecond: {$ref: "#/components/schemas/Count"}
            remainingSeconds:
              description: The estimated remaining time when the event was emitted.
              $ref: "#/components/schemas/NonNegative"
            retries: {$ref: "#/components/schemas/Counts"}
            lastError:
              description: The cause of the last retry.
              type: string
            time: {$ref: "#/components/schemas/Time"}
        - title: draining
          type: object
          required: [graceSeconds, time]
          additionalProperties: false
          properties:
            graceSeconds:
              type: number
            time: {$ref: "#/components/schemas/Time"}
        - title: member-removed
          type: object
          required: [member, reportedBy, reason, time]
          additionalProperties: false
          properties:
            member: {$ref: "#/components/schemas/Id"}
            reportedBy: {$ref: "#/components/schemas/Id"}
            reason:
              type: string
            time: {$ref: "#/components/schemas/Time"}
        - title: safety-violation
          type: object
          required: [property, description, first, second, time]
          additionalProperties: false
          properties:
            property: {$ref: "#/components/schemas/SafetyProperty"}
            group: {$ref: "#/components/schemas/Group"}
            description:
              type: string
            first: {$ref: "#/components/schemas/Observation"}
            second: {$ref: "#/components/schemas/Observation"}
            time: {$ref: "#/components/schemas/Time"}
        - title: missed
          type: object
          required: [events]
          additionalProperties: false
          properties:
            events: {$ref: "#/components/schemas/Count"}
    TapLine:
      oneOf:
        - type: object
          required: [time, bytes, message]
          additionalProperties: false
          properties:
            time:
              type: string
            bytes: {$ref: "#/components/schemas/Count"}
            group: {$ref: "#/components/schemas/Group"}
            from:
              description: In a group, the sending member.
              $ref: "#/components/schemas/Id"
            to:
              description: In a group, the receiving member.
              $ref: "#/components/schemas/Id"
            message: {$ref: "#/components/schemas/Message"}
        - type: object
          required: [missed]
          additionalProperties: false
          properties:
            missed: {$ref: "#/components/schemas/Count"}
    Problem:
      type: object
      required: [kind, severity, message]
      additionalProperties: false
      properties:
        kind:
          description: >-
            A stable identifier; a release may add more. The critical ones are `removed`, `member_stopped`,
            `replica_failed`, `dialect_mismatch`,
            `no_leader`, `no_quorum`, `unrouted`, `certificate_expired`, `certificate_unusable`, `leaderless_groups`,
            `unreachable`, `unresponsive`, `snapshot_failing` and `snapshot_dir_full`. The warnings are `not_added`,
            `connecting`,
            `certificate_untrusted`, `certificate_expiring` (in the last quarter of its lifetime, with less than 30
            days left), `tls_reload_failed`, `catching_up`, `lag`, `missing_peer`, `memory_pressure`,
            `queue_overflowing`, `stream_detached`, `limits_differ`, `no_node`, `leader_silent`, `fault_rule` and
            `uninterpreted`. `removed` hides all others.
          type: string
        severity:
          enum: [critical, warning]
        message:
          type: string
    Status:
      type: object
      required: [member, cluster, run, maxMessageBytes, problems, raft, node, names, dropped, rejectedApiRequests, rejectedPeerConnections, rejectedPeerRequests, learners, removedMembers, peers]
      additionalProperties: false
      properties:
        member: {$ref: "#/components/schemas/Id"}
        cluster: {$ref: "#/components/schemas/Id"}
        removed: {$ref: "#/components/schemas/Removal"}
        run: {$ref: "#/components/schemas/Run"}
        maxMessageBytes:
          description: The size limit of a message, as configured or derived from the heap.
          $ref: "#/components/schemas/Count"
        problems:
          description: Current problems, most urgent first.
          type: array
          items: {$ref: "#/components/schemas/Problem"}
        raft: {$ref: "#/components/schemas/Raft"}
        name:
          description: This member's display name, from the node or the options.
          type: string
        node:
          type: object
          required: [attached, waitingMessages, backpressured, taken, inDoubt, discarded, dropped, merged]
          additionalProperties: false
          properties:
            attached:
              type: boolean
            waitingMessages: {$ref: "#/components/schemas/Count"}
            backpressured: {$ref: "#/components/schemas/Count"}
            taken: {$ref: "#/components/schemas/Count"}
            inDoubt: {$ref: "#/components/schemas/Count"}
            discarded:
              description: Messages that were still queued when their node detached.
              $ref: "#/components/schemas/Count"
            dropped:
              description: The node's messages that were oversized, malformed, invalid or for an unknown peer, by reason.
              $ref: "#/components/schemas/Counts"
            merged:
              description: The node's messages that were merged with an earlier one, by type. No lane counts them.
              $ref: "#/components/schemas/Counts"
        names:
          description: The display names of current and recently removed members, by ID.
          type: object
          additionalProperties:
            type: string
        dropped:
          description: The number of messages to peers that were dropped in this run, including those to removed peers.
          $ref: "#/components/schemas/Count"
        rejectedApiRequests:
          description: Rejected requests to this API, by response status.
          type: object
          propertyNames:
            pattern: "^[45][0-9]{2}$"
          additionalProperties: {$ref: "#/components/schemas/Count"}
        rejectedPeerConnections:
          description: >-
            The connections to the peer port that were closed because of a limit, by reason. Failed TLS handshakes
            are counted as `handshake`.
          type: object
          propertyNames:
            enum: [too_many, too_many_from_address, too_many_of_member, slow_headers, handshake]
          additionalProperties: {$ref: "#/components/schemas/Count"}
        rejectedPeerRequests:
          description: Rejected requests to the peer port, by response status.
          type: object
          propertyNames:
            pattern: "^[45][0-9]{2}$"
          additionalProperties: {$ref: "#/components/schemas/Count"}
        learners:
          description: The learners according to the node.
          $ref: "#/components/schemas/Ids"
        removedMembers:
          description: The removed members according to the node.
          $ref: "#/components/schemas/Ids"
        peers:
          type: array
          items: {$ref: "#/components/schemas/PeerStatus"}
    Raft:
      description: Raft state inferred from the observed messages (see "Raft status" in docs/guides/operations.md). Unknown values are absent. The fields from `state` to `followers` describe group 0.
      type: object
      required: [time, state, followers, unreachable, withoutNode, elections, outages, snapshots]
      additionalProperties: false
      properties:
        time:
          description: When the status was computed.
          $ref: "#/components/schemas/Time"
        state:
          description: >-
            `led`: the leader is sending messages. `leaderless`: it has stepped down, or has been silent for 1 s while
            it is unreachable or another member campaigns. Pre-votes count only after two heartbeat intervals, and
            those of a single other member after 10 s. `quiet`: no leader traffic for 10 s, and no campaign, as in
            a quiesced group. `unknown`: no leader or campaign has been seen since the local member started, or that
            member is down; also in a single-member cluster, and if the leader was removed and nobody campaigns.
          type: string
          enum: [unknown, led, quiet, leaderless]
        stale:
          description: >-
            Present and true if no leader has confirmed the state in the last 10 s, or since the node attached. The
            leader, term, commit index and followers are then the last known ones, and the quorum is an upper bound.
          type: boolean
        uninterpreted:
          description: The number of messages observed, if none of them revealed any Raft state.
          $ref: "#/components/schemas/Count"
        leader:
          description: Present in the state `led`, and in `quiet` unless the leader has stepped down.
          $ref: "#/components/schemas/Id"
        lastLeader:
          description: The previous leader, while `leader` is absent.
          $ref: "#/components/schemas/Id"
        silentSeconds:
          description: The time since the last message from a leader. Absent in the state `led`.
          $ref: "#/components/schemas/NonNegative"
        term: {$ref: "#/components/schemas/Count"}
        commit: {$ref: "#/components/schemas/Count"}
        commitsPerSecond: {$ref: "#/components/schemas/NonNegative"}
        quorum: {$ref: "#/components/schemas/RaftQuorum"}
        followers:
          description: The leader's sidecar lists all followers. A follower's sidecar lists only that follower.
          type: array
          items: {$ref: "#/components/schemas/RaftFollower"}
        unreachable: {$ref: "#/components/schemas/Ids"}
        connecting:
          description: The members whose first dial has neither succeeded nor failed. Absent if there is none.
          $ref: "#/components/schemas/Ids"
        withoutNode:
          description: This member, while no node is attached.
          $ref: "#/components/schemas/Ids"
        unknownTo:
          description: The members that reject this one because they do not know it. Absent if there is none.
          $ref: "#/components/schemas/Ids"
        notAdded:
          description: Present and true if there is such a member, and no other is connected.
          type: boolean
        elections:
          description: The latest 32 across all groups, newest first.
          type: array
          items: {$ref: "#/components/schemas/RaftElection"}
        outages:
          description: Newest first.
          type: array
          items: {$ref: "#/components/schemas/RaftOutage"}
        snapshots:
          description: The snapshots in progress, and then the latest that have ended, newest first.
          type: array
          items: {$ref: "#/components/schemas/RaftSnapshot"}
        groups: {$ref: "#/components/schemas/RaftGroups"}
    RaftQuorum:
      description: The number of participating voters.
      type: object
      required: [voters, needed, connected, tolerates, assumed]
      additionalProperties: false
      properties:
        voters: {$ref: "#/components/schemas/Count"}
        needed: {$ref: "#/components/schemas/Count"}
        connected: {$ref: "#/components/schemas/Count"}
        tolerates:
          description: The number of additional voter failures that can be tolerated. Negative if the quorum is lost.
          type: integer
        assumed:
          description: Whether all members are assumed to be voters because learners are unknown.
          type: boolean
    RaftFollower:
      description: A follower's replication progress.
      type: object
      required: [member, responding]
      additionalProperties: false
      properties:
        member: {$ref: "#/components/schemas/Id"}
        responding:
          type: boolean
        match: {$ref: "#/components/schemas/Count"}
        lagEntries:
          description: Committed entries that the follower has not acknowledged.
          $ref: "#/components/schemas/Count"
        lagSeconds:
          description: The time since the first of these was committed.
          $ref: "#/components/schemas/NonNegative"
    RaftElection:
      description: All campaigns in a group until a leader is established.
      type: object
      required: [group, outcome, transfer, term, campaigns]
      additionalProperties: false
      properties:
        group: {$ref: "#/components/schemas/Uint64"}
        started:
          description: Absent, like `ended` and `initiator`, if the winner's vote request was not observed.
          $ref: "#/components/schemas/Time"
        ended: {$ref: "#/components/schemas/Time"}
        outcome:
          description: >-
            The election `failed` if the previous leader kept its term. The outcome is `unknown` if the messages
            stopped before there was one.
          type: string
          enum: [open, won, failed, unknown]
        initiator:
          description: The first candidate.
          $ref: "#/components/schemas/Id"
        transfer:
          description: Whether the leader had asked the initiator to take over.
          type: boolean
        previousLeader: {$ref: "#/components/schemas/Id"}
        silentSeconds:
          description: How long the previous leader had been silent at the start.
          $ref: "#/components/schemas/NonNegative"
        leaderlessSeconds:
          description: >-
            How long the group had no leader, if known. Counts from the moment that the previous leader's connections
            closed or its transfer began, and otherwise from its last message.
          $ref: "#/components/schemas/NonNegative"
        winner:
          description: The leader after the election.
          $ref: "#/components/schemas/Id"
        term: {$ref: "#/components/schemas/Count"}
        campaigns:
          description: The number of terms in which votes were requested.
          $ref: "#/components/schemas/Count"
    RaftOutage:
      description: A period during which a member was unreachable.
      type: object
      required: [member, from, started, interruptions]
      additionalProperties: false
      properties:
        member: {$ref: "#/components/schemas/Id"}
        from:
          description: The members that could not reach it. Empty for a period in which this sidecar had no node.
          $ref: "#/components/schemas/Ids"
        started: {$ref: "#/components/schemas/Time"}
        ended: {$ref: "#/components/schemas/Time"}
        removed:
          description: Present and true if the outage ended because the member was removed.
          type: boolean
        interruptions:
          description: The number of disconnects in quick succession.
          $ref: "#/components/schemas/Count"
        reason:
          description: The first cause.
          type: string
        laterReason:
          description: The latest other cause that has lasted for 3 s.
          type: string
        cause:
          description: >-
            The part that is down, or once the outage has ended, the part that failed first. `node`: the member's
            sidecar responds, but has no node. `process`: nothing listens at its URL, or its proxy says so. `network`:
            nothing responds, which a hung process causes too. Absent if only `reason` explains the outage.
          enum: [node, process, network]
        takeover: {$ref: "#/components/schemas/RaftTakeover"}
        explanation:
          description: The cause and the takeover in words, as the problems, `rafthttp status` and the dashboard show them.
          type: string
    RaftTakeover:
      description: The result of one or more elections. In an outage, those that replaced its member as leader.
      type: object
      required: [leaders]
      additionalProperties: false
      properties:
        leaders:
          description: The number of elections that each member has won, by member ID.
          $ref: "#/components/schemas/Counts"
        leaderlessSeconds:
          description: The longest time for which one of the groups had no leader, if known.
          $ref: "#/components/schemas/NonNegative"
    RaftSnapshot:
      description: All transfers of one group, term and index to one member. A transfer is an upload or a message.
      type: object
      required: [to, from, term, index, side, state, catchingUp, started, bytes, bytesPerSecond, transfers, failures, retries]
      additionalProperties: false
      properties:
        to: {$ref: "#/components/schemas/Id"}
        from: {$ref: "#/components/schemas/Ids"}
        group: {$ref: "#/components/schemas/Group"}
        term: {$ref: "#/components/schemas/Uint64"}
        index: {$ref: "#/components/schemas/Uint64"}
        side:
          description: The end that `state` and the counts describe. A relay first receives a snapshot, and then sends it.
          enum: [sending, receiving]
        state:
          description: |
            The state of a transfer, where `resuming` follows an interruption, or a result. `finished`: the member has
            acknowledged a later entry. `failed`: the last transfer has failed. `delivered`: no data for 5 s, without
            either. `sent`: the same at a sender that is not the leader, and therefore sees no acknowledgement. Further
            data continues a snapshot that has not finished.
          enum: [queued, resuming, transferring, completing, waiting, finished, failed, delivered, sent]
        catchingUp:
          description: Whether data has moved in the last 5 s, and the snapshot has neither finished nor failed since.
          type: boolean
        started: {$ref: "#/components/schemas/Time"}
        ended:
          description: When data last moved, or the last transfer failed. Present with a result.
          $ref: "#/components/schemas/Time"
        bytes:
          description: The size of the data and the messages so far. A repeated snapshot or MicroRaft chunk counts once.
          $ref: "#/components/schemas/Count"
        totalBytes:
          description: Present only during the first transfer, if its size is known.
          $ref: "#/components/schemas/Count"
        bytesPerSecond: {$ref: "#/components/schemas/Count"}
        remainingSeconds: {$ref: "#/components/schemas/NonNegative"}
        transfers:
          description: The number of transfers that were delivered.
          $ref: "#/components/schemas/Count"
        failures:
          description: The failed transfers. Those from an outage of the member no longer count once data moves.
          $ref: "#/components/schemas/Count"
        error:
          description: The cause of the last failure.
          type: string
        retries: {$ref: "#/components/schemas/Counts"}
        lastError:
          description: The cause of the last retry.
          type: string
    RaftGroups:
      description: A summary of all groups. Absent while no group other than 0 is known.
      type: object
      required: [count, states, untrackedMessages, leaders, withoutLeader, mostLag]
      additionalProperties: false
      properties:
        count:
          description: The number of groups with traffic in the last five minutes.
          $ref: "#/components/schemas/Count"
        states:
          description: How many groups are `led`, `quiet`, `leaderless` and `unknown`.
          $ref: "#/components/schemas/Counts"
        untrackedMessages:
          description: Messages that were not observed, because the limit of 20,000 tracked groups was reached.
          $ref: "#/components/schemas/Count"
        leaders:
          description: How many groups each member leads.
          $ref: "#/components/schemas/Counts"
        withoutLeader:
          description: The 1,000 groups that have been leaderless the longest.
          type: array
          items: {$ref: "#/components/schemas/RaftLeaderless"}
        mostLag:
          description: The 10 followers that have lagged the longest, if for at least 1 s.
          type: array
          items: {$ref: "#/components/schemas/RaftLag"}
    RaftGroup:
      description: The fields mean what they do in `Raft`.
      type: object
      required: [group, state]
      additionalProperties: false
      properties:
        group: {$ref: "#/components/schemas/Uint64"}
        state:
          enum: [unknown, led, quiet, leaderless]
        leader: {$ref: "#/components/schemas/Id"}
        lastLeader: {$ref: "#/components/schemas/Id"}
    RaftLeaderless:
      description: A group without a leader.
      type: object
      required: [group, silentSeconds]
      additionalProperties: false
      properties:
        group: {$ref: "#/components/schemas/Uint64"}
        lastLeader: {$ref: "#/components/schemas/Id"}
        silentSeconds: {$ref: "#/components/schemas/NonNegative"}
    RaftLag:
      description: A follower that lags in a group.
      type: object
      required: [group, member, lagEntries, lagSeconds]
      additionalProperties: false
      properties:
        group: {$ref: "#/components/schemas/Uint64"}
        member: {$ref: "#/components/schemas/Id"}
        lagEntries: {$ref: "#/components/schemas/Count"}
        lagSeconds: {$ref: "#/components/schemas/NonNegative"}
    Removal:
      description: Present once a peer has reported that this member was removed from the cluster. The node must stop.
      type: object
      required: [reportedBy, since, reason]
      additionalProperties: false
      properties:
        reportedBy: {$ref: "#/components/schemas/Id"}
        since: {$ref: "#/components/schemas/Time"}
        reason:
          description: The peer's URL and response.
          type: string
    PeerStatus:
      type: object
      required: [id, urls, dialect, received, inboundDropped, impersonated, lanes, snapshots]
      additionalProperties: false
      properties:
        id: {$ref: "#/components/schemas/Id"}
        name:
          description: The peer's display name, from the node or the options.
          type: string
        urls:
          type: array
          items:
            type: string
        dialect: {$ref: "#/components/schemas/Dialect"}
        remote:
          description: Present and true if the member was accepted as a remote, and has not been added as a peer.
          type: boolean
        activeSince:
          description: When the peer became reachable. Absent while it is unreachable.
          type: string
        received: {$ref: "#/components/schemas/Count"}
        inboundDropped:
          description: The number of messages from the peer that were read and then dropped, by reason.
          $ref: "#/components/schemas/Counts"
        impersonated:
          description: Requests that claimed to be from this peer and were rejected because they lacked its certificate.
          $ref: "#/components/schemas/Count"
        maxMessageBytes:
          description: The largest message that each end accepts. Absent unless the peer has stated its limit.
          type: object
          required: [local, peer]
          properties:
            local: {$ref: "#/components/schemas/Count"}
            peer: {$ref: "#/components/schemas/Count"}
        lanes:
          type: object
          required: [msgapp, message, pipeline]
          additionalProperties: {$ref: "#/components/schemas/Lane"}
        probeRoundTripNanos:
          description: The round-trip time of the last probe. Absent unless that probe succeeded.
          $ref: "#/components/schemas/Count"
        snapshots:
          description: Snapshot transfers to and from the peer, oldest first.
          type: array
          items: {$ref: "#/components/schemas/SnapshotTransfer"}
    SnapshotTransfer:
      type: object
      required: [direction, term, index, state, bytes, bytesPerSecond, retries]
      additionalProperties: false
      properties:
        direction:
          description: To or from the peer.
          enum: [to, from]
        group: {$ref: "#/components/schemas/Group"}
        term: {$ref: "#/components/schemas/Uint64"}
        index: {$ref: "#/components/schemas/Uint64"}
        state:
          description: |
            `queued`: waiting for a transfer slot. `resuming`: negotiating the offset with the receiver.
            `completing`: the receiver is syncing the data. `waiting`: its node holds the snapshot.
          enum: [queued, resuming, transferring, completing, waiting]
        bytes:
          description: The bytes stored by the receiver, including earlier attempts. For an etcd peer, the bytes written.
          $ref: "#/components/schemas/Count"
        totalBytes:
          description: The size of the snapshot data and the message. Absent while it is unknown.
          $ref: "#/components/schemas/Count"
        bytesPerSecond:
          description: The rate over the last two to four seconds.
          $ref: "#/components/schemas/Count"
        remainingSeconds:
          description: The estimated remaining time. Absent if the size is unknown or the transfer is stalled.
          $ref: "#/components/schemas/NonNegative"
        retries:
          description: |
            The number of retries, by reason: `connection`, `timeout`, `damaged`, `busy`,
            `upload_lost`, `data_changed` or `part_too_large`.
          $ref: "#/components/schemas/Counts"
        lastError:
          description: The cause of the last retry.
          type: string
    Lane:
      type: object
      required:
        - attached
        - batched
        - queuedMessages
        - queuedBytes
        - inFlight
        - sent
        - delivered
        - inDoubt
        - dropped
        - roundTripP50Nanos
        - roundTripP99Nanos
        - encoding
      additionalProperties: false
      properties:
        attached:
          type: boolean
        batched:
          description: >-
            Whether the attached stream is sent as batches in finite posts, because a proxy blocks or buffers streams.
            Always false for the pipeline.
          type: boolean
        queuedMessages: {$ref: "#/components/schemas/Count"}
        queuedBytes: {$ref: "#/components/schemas/Count"}
        inFlight:
          description: >-
            The number of messages that have left the queue, and that the peer has not confirmed yet. For a stream of
            etcd's dialect, only the messages that are being written. It is 0 once the stream is idle, because the peer
            never confirms a message that it drops.
          $ref: "#/components/schemas/Count"
        sent: {$ref: "#/components/schemas/Count"}
        delivered:
          description: >-
            The number of messages that the peer has confirmed. Always 0 for a stream of etcd's dialect, where nothing
            is confirmed.
          $ref: "#/components/schemas/Count"
        inDoubt:
          description: >-
            The number of messages on streams and posts that failed before the peer confirmed the messages. For a stream
            of etcd's dialect, only the messages that were being written.
          $ref: "#/components/schemas/Count"
        dropped:
          description: The number of messages to the peer that were dropped, by reason.
          $ref: "#/components/schemas/Counts"
        roundTripP50Nanos: {$ref: "#/components/schemas/Count"}
        roundTripP99Nanos: {$ref: "#/components/schemas/Count"}
        encoding:
          description: The lane's frames, checksums and compression. For the pipeline, describes snapshots to the peer.
          type: object
          required: [compactFrames, fullFrames, checksums, bytesBefore, bytesAfter, checksumMismatches]
          additionalProperties: false
          properties:
            compactFrames:
              description: The number of MsgApps sent in msgappv2's compact frame. Always 0 on the other lanes.
              $ref: "#/components/schemas/Count"
            fullFrames:
              description: The number of MsgApps sent in its full frame. Always 0 on the other lanes.
              $ref: "#/components/schemas/Count"
            checksums:
              description: Whether the last stream to the peer has checksums.
              type: boolean
            compression:
              description: The algorithm of that stream, such as `zstd`. Absent if it has no compression.
              type: string
            bytesBefore:
              description: The uncompressed size of the data on compressed streams to the peer.
              $ref: "#/components/schemas/Count"
            bytesAfter:
              description: The compressed size, including block headers and checksums but excluding HTTP framing.
              $ref: "#/components/schemas/Count"
            checksumMismatches:
              description: The number of streams, posts and snapshot parts from the peer that were corrupted in transit.
              $ref: "#/components/schemas/Count"
        lastFailure:
          description: |
            The last failure of a dial, stream or post. While the lane is not attached, this is the reason.
          type: object
          required: [time, reason]
          additionalProperties: false
          properties:
            time: {$ref: "#/components/schemas/Time"}
            reason:
              type: string
