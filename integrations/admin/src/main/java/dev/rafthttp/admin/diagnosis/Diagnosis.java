package dev.rafthttp.admin.diagnosis;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneFailure;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.TransportStatus.Removal;
import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.raft.RaftStatus;
import dev.rafthttp.admin.raft.RaftStatus.State;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Derives the current problems from a status snapshot. Not thread-safe. */
public final class Diagnosis {
    /**
     * Follower lag is reported only above this threshold, because shorter lags are usually transient. The value matches
     * the RafthttpFollowerLags alert.
     */
    private static final double MAX_LAG_SECONDS = 5;

    /**
     * Number of uninterpretable messages at which a warning is reported. A few such messages, for example forwarded
     * proposals, are normal at startup.
     */
    private static final long MIN_UNINTERPRETED = 100;
    /** How long memory pressure must last before it is reported. Raft recovers from shorter bursts on its own. */
    private static final Duration SUSTAINED_PRESSURE = Duration.ofSeconds(3);

    /**
     * Matches the ID in a cause such as "peer 8e9e05c52164694d cannot be reached", but none in a path or after a name.
     */
    private static final Pattern MENTIONED_ID =
            Pattern.compile("(?<=\\b(?:peer|member) )[1-9a-f][0-9a-f]{0,15}(?![\\w-]| \\([0-9a-f]+\\))");

    private final Function<MemberId, String> names;
    private final ApiHost host;
    private final List<Finding> found = new ArrayList<>();

    /** Members already reported as unreachable or unroutable. Problems with their links are suppressed. */
    private final Set<MemberId> unavailable = new HashSet<>();

    /** @param subject the names of the members concerned, or an empty string */
    private record Finding(Kind kind, String subject, String message) {
        Problem toProblem() {
            return new Problem(
                    kind.name().toLowerCase(Locale.ROOT), kind.critical ? Problem.CRITICAL : "warning", message);
        }
    }

    /** Problem kinds, most urgent first. */
    private enum Kind {
        REMOVED(true),
        MEMBER_STOPPED(true),
        REPLICA_FAILED(true),
        DIALECT_MISMATCH(true),
        NO_LEADER(true),
        NO_QUORUM(true),
        UNROUTED(true),
        CERTIFICATE_EXPIRED(true),
        CERTIFICATE_UNUSABLE(true),
        LEADERLESS_GROUPS(true),
        UNREACHABLE(true),
        UNRESPONSIVE(true),
        SNAPSHOT_FAILING(true),
        SNAPSHOT_DIR_FULL(true),
        NOT_ADDED(false),
        CONNECTING(false),
        CERTIFICATE_UNTRUSTED(false),
        CERTIFICATE_EXPIRING(false),
        TLS_RELOAD_FAILED(false),
        CATCHING_UP(false),
        LAG(false),
        MISSING_PEER(false),
        MEMORY_PRESSURE(false),
        QUEUE_OVERFLOWING(false),
        STREAM_DETACHED(false),
        LIMITS_DIFFER(false),
        NO_NODE(false),
        LEADER_SILENT(false),
        FAULT_RULE(false),
        UNINTERPRETED(false);

        private final boolean critical;

        Kind(boolean critical) {
            this.critical = critical;
        }
    }

    /** @param names maps member IDs to display names */
    public Diagnosis(Function<MemberId, String> names) {
        this(names, ApiHost.PROGRAM);
    }

    /** @param host determines how the advice names a setting */
    public Diagnosis(Function<MemberId, String> names, ApiHost host) {
        this.host = host;
        this.names = names;
    }

    /** Records that a peer reported the local member as removed. */
    public void removed(Removal removal) {
        add(
                Kind.REMOVED,
                "This member has been removed from the cluster (reported by " + name(removal.reportedBy()) + ")");
    }

    /** Records the problems that the Raft node has reported, in its order. */
    public void node(ProblemTable.Report report) {
        report.stopCause().ifPresent(cause -> add(Kind.MEMBER_STOPPED, "This member has stopped: " + cause));
        report.replicas().forEach(problem -> add(Kind.REPLICA_FAILED, problem));
    }

    /** Records that no Raft node is attached to the sidecar. */
    public void noNode() {
        add(Kind.NO_NODE, "No Raft node is attached to this sidecar");
    }

    /** Records the problems of TLS files. Files that several transports share are reported once. */
    public void tls(List<TlsStatus> statuses) {
        statuses.stream()
                .flatMap(status -> status.problems().stream())
                .distinct()
                .forEach(problem -> add(Kind.valueOf(problem.kind().name()), problem.message()));
    }

    /** Records that a remote acknowledges entries, although the node has not listed it as a peer. */
    public void missingPeer(MemberId member) {
        add(
                Kind.MISSING_PEER,
                name(member),
                "Member " + name(member)
                        + " acknowledges entries but is not a peer; the node's peer list is probably out of date");
    }

    /** Records repeated snapshot failures for a peer. */
    public void snapshotFailing(MemberId peer, long group, int failures, String cause) {
        add(
                Kind.SNAPSHOT_FAILING,
                name(peer),
                "Snapshot to " + name(peer) + MessageText.ofGroup(group) + " failed " + failures + " times: "
                        + withNames(cause));
    }

    /** Records that the local snapshot directory has recently had no space for a snapshot. */
    public void snapshotDirFull(String cause) {
        add(
                Kind.SNAPSHOT_DIR_FULL,
                "The snapshot directory has no space for a snapshot (" + withNames(cause)
                        + "); free disk space or raise --max-snapshot-dir-bytes");
    }

    /**
     * Records a fault rule that is in effect. Rules are listed in the order of the calls.
     *
     * @param description formats the rule, given the display names of the members
     */
    public void faultRule(Function<Function<MemberId, String>, String> description) {
        add(Kind.FAULT_RULE, "Fault rule: " + description.apply(names));
    }

    /** Records that the send queue for a peer keeps overflowing. */
    public void queueOverflowing(MemberId peer) {
        add(
                Kind.QUEUE_OVERFLOWING,
                name(peer),
                "The send queue to " + name(peer) + " keeps overflowing; lower Raft's in-flight limits"
                        + " (MaxInflightMsgs and MaxInflightBytes in etcd's Raft), or increase the heap");
    }

    /** Records that the relay has no route to a cluster member. */
    public void unrouted(MemberId member, String name, String reason) {
        unavailable.add(member);
        String subject = name.isEmpty() || name.equals(member.toString()) ? name(member) : name;
        add(Kind.UNROUTED, subject, subject + " cannot be routed: " + withNames(reason));
    }

    /**
     * Checks the Raft and link status for further problems, then returns all problems found, most urgent first.
     * Problems of one kind are ordered by member name, like the table of {@code rafthttp status}. Must be called only
     * once.
     */
    public List<Problem> problems(RaftStatus raft, List<TransportStatus> transports) {
        if (raft.notAdded().isEmpty()) {
            checkLeader(raft);
        }
        checkMembers(raft);
        raft.unknownTo().ifPresent(members -> notAdded(members, raft.notAdded().isPresent()));
        raft.connecting().ifPresent(this::connecting);
        checkSnapshots(raft);
        checkLag(raft);
        transports.stream().findFirst().map(TransportStatus::memory).ifPresent(this::checkMemory);
        transports.forEach(transport -> transport.peers().forEach(peer -> checkLink(transport.member(), peer)));
        return problems();
    }

    /** Returns the problems recorded so far, most urgent first. A removal is the cause of all others, and hides them. */
    public List<Problem> problems() {
        boolean isRemoved = found.stream().anyMatch(finding -> finding.kind == Kind.REMOVED);
        return found.stream()
                .filter(finding -> !isRemoved || finding.kind == Kind.REMOVED)
                .sorted(Comparator.comparing(Finding::kind).thenComparing(Finding::subject))
                .map(Finding::toProblem)
                .toList();
    }

    private void checkMemory(TransportStatus.Memory memory) {
        if (memory.pressure().compareTo(SUSTAINED_PRESSURE) >= 0) {
            add(
                    Kind.MEMORY_PRESSURE,
                    "The memory budget of " + LogText.size(memory.limitBytes()) + " has been under pressure for "
                            + memory.pressure().toSeconds()
                            + " s; entries are being dropped or delayed. Check for a slow member,"
                            + " lower Raft's in-flight limit (MaxInflightBytes in etcd's Raft), or increase the heap");
        }
    }

    private void checkLeader(RaftStatus raft) {
        String silence = LogText.duration(raft.silentSeconds().orElse(0.0));
        if (raft.state() == State.LEADERLESS) {
            add(Kind.NO_LEADER, "No leader for " + silence);
        } else if ((raft.state() == State.QUIET || raft.stale().isPresent())
                && raft.withoutNode().isEmpty()
                && raft.groups().isEmpty()
                && raft.snapshots().stream()
                        .noneMatch(each -> each.catchingUp() && each.side().equals("receiving"))) {
            // Only Raft libraries for many groups quiesce idle ones.
            add(Kind.LEADER_SILENT, "No message from a leader for " + silence);
        }
        long uninterpreted = raft.uninterpreted().orElse(0L);
        if (uninterpreted >= MIN_UNINTERPRETED) {
            add(
                    Kind.UNINTERPRETED,
                    "Cannot interpret " + uninterpreted
                            + " messages; leader, quorum, lag and safety monitoring is unavailable");
        }
        raft.quorum()
                .filter(quorum -> quorum.tolerates() < 0)
                .ifPresent(quorum -> add(
                        Kind.NO_QUORUM,
                        "No quorum: " + quorum.connected() + " of " + LogText.count(quorum.voters(), "voter")
                                + " connected"));
        int leaderless = raft.groups()
                .map(groups -> groups.states().getOrDefault(State.LEADERLESS, 0))
                .orElse(0);
        if (leaderless > 0) {
            add(Kind.LEADERLESS_GROUPS, leaderless + (leaderless == 1 ? " group has" : " groups have") + " no leader");
        }
    }

    private void checkMembers(RaftStatus raft) {
        for (MemberId member : raft.unreachable()) {
            if (unavailable.add(member)) {
                String explanation = raft.outages().stream()
                        .filter(outage ->
                                outage.member().equals(member) && outage.ended().isEmpty())
                        .flatMap(outage -> outage.explanation().stream())
                        .findFirst()
                        .map(text -> ": " + withNames(text))
                        .orElse("");
                add(Kind.UNREACHABLE, name(member), "Member " + name(member) + " is unreachable" + explanation);
            }
        }
        for (RaftStatus.Follower follower : raft.followers()) {
            if (raft.leader().isPresent() && !follower.responding() && !unavailable.contains(follower.member())) {
                add(
                        Kind.UNRESPONSIVE,
                        name(follower.member()),
                        "Member " + name(follower.member()) + " is not responding");
            }
        }
    }

    private void notAdded(List<MemberId> rejecting, boolean isUnknownToAll) {
        unavailable.addAll(rejecting);
        add(
                Kind.NOT_ADDED,
                (isUnknownToAll ? "This member has not been added to the cluster yet: its" : "This member's")
                        + " ID is unknown to " + namesOf(rejecting));
    }

    private void connecting(List<MemberId> members) {
        unavailable.addAll(members);
        add(Kind.CONNECTING, "Connecting to " + namesOf(members));
    }

    private String namesOf(List<MemberId> members) {
        return members.stream().map(names).sorted().collect(Collectors.joining(", "));
    }

    private void checkSnapshots(RaftStatus raft) {
        raft.snapshots().stream()
                .filter(each -> each.catchingUp() && !unavailable.contains(each.to()))
                .collect(Collectors.groupingBy(
                        RaftStatus.Snapshot::to, Collectors.mapping(RaftStatus.Snapshot::group, Collectors.toSet())))
                .forEach((member, groups) -> add(
                        Kind.CATCHING_UP,
                        name(member),
                        "Member " + name(member) + " is catching up from "
                                + (groups.size() > 1
                                        ? "snapshots of " + groups.size() + " groups"
                                        : "a snapshot"
                                                + groups.iterator()
                                                        .next()
                                                        .map(group -> " of group " + group)
                                                        .orElse(""))));
    }

    /** Reports only the worst lag, because one slow member can lag in thousands of groups. */
    private void checkLag(RaftStatus raft) {
        Stream<RaftStatus.Lag> single = raft.followers().stream()
                .filter(any -> raft.stale().isEmpty())
                .map(follower -> new RaftStatus.Lag(
                        "0",
                        follower.member(),
                        follower.lagEntries().orElse(0L),
                        follower.lagSeconds().orElse(0.0)));
        Stream.concat(single, raft.groups().stream().flatMap(groups -> groups.mostLag().stream()))
                .filter(lag -> lag.lagSeconds() >= MAX_LAG_SECONDS && !raft.isCatchingUp(lag.member(), lag.group()))
                .max(Comparator.comparingDouble(RaftStatus.Lag::lagSeconds))
                .ifPresent(lag -> add(
                        Kind.LAG,
                        "Member " + name(lag.member()) + " is behind by " + lag.lagEntries()
                                + (lag.lagEntries() == 1 ? " entry (" : " entries (")
                                + LogText.duration(lag.lagSeconds()) + ")"
                                + (lag.group().equals("0") ? "" : " in group " + lag.group())));
    }

    private void checkLink(MemberId from, PeerStatus peer) {
        checkDialect(peer);
        if (peer.remote() || unavailable.contains(from) || unavailable.contains(peer.id())) {
            return;
        }
        String link = "from " + name(from) + " to " + name(peer.id());
        List<Lane> detached = Stream.of(Lane.MSGAPP, Lane.MESSAGE)
                .filter(lane -> !Objects.requireNonNull(peer.lanes().get(lane)).attached())
                .toList();
        if (detached.size() == 1) {
            add(Kind.STREAM_DETACHED, link, "The " + detached.get(0).label() + " stream " + link + " is detached");
        } else if (!detached.isEmpty()) {
            add(Kind.STREAM_DETACHED, link, "Both streams " + link + " are detached");
        }
        // Tolerate a 10% difference, because the default limit depends on the heap size, which can vary slightly
        // between members.
        peer.maxMessageBytes()
                .filter(limits -> Math.abs(limits.local() - limits.peer()) > limits.local() / 10)
                .ifPresent(limits -> add(
                        Kind.LIMITS_DIFFER,
                        link,
                        "Message size limits differ between " + name(from) + " (" + limits.local() + " bytes) and "
                                + name(peer.id()) + " (" + limits.peer() + " bytes)"
                                + "; set " + host.maxMessageBytes + " to the same value on both members"));
    }

    private void checkDialect(PeerStatus peer) {
        LaneStatus lane = Objects.requireNonNull(peer.lanes().get(Lane.MESSAGE));
        lane.lastFailure()
                .map(LaneFailure::reason)
                .filter(reason -> !lane.attached() && reason.contains(RejectionReason.DIALECT_MISMATCH.text()))
                .ifPresent(reason -> add(
                        Kind.DIALECT_MISMATCH,
                        name(peer.id()),
                        "Cannot connect to " + name(peer.id()) + ": " + withNames(reason)));
    }

    private void add(Kind kind, String message) {
        add(kind, "", message);
    }

    private void add(Kind kind, String subject, String message) {
        found.add(new Finding(kind, subject, message));
    }

    private String name(MemberId member) {
        return names.apply(member);
    }

    /** Replaces the IDs in a cause that was worded where the names are unknown. */
    private String withNames(String cause) {
        return MENTIONED_ID.matcher(cause).replaceAll(id -> Matcher.quoteReplacement(name(MemberId.parse(id.group()))));
    }
}
