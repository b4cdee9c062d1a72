package dev.rafthttp.admin.config;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.config.TransportConfig;
import java.time.Duration;
import java.util.Map;

/** The timeouts and intervals of the transport that a sidecar or relay can set. */
public enum PeerTimeout {
    DIAL,
    STREAM,
    UNREACHABLE,
    PROXIED_STREAM_AGE,
    LINK_HEARTBEAT,
    ACK,
    IDLE_ACK,
    READ,
    ETCD_REDIAL,
    MIN_REDIAL,
    MAX_REDIAL,
    REFUSED_REDIAL,
    PROBE,
    SNAPSHOT;

    private static final TransportConfig DEFAULTS =
            TransportConfig.builder(new MemberId(1), new ClusterId(1)).build();

    /** Its value among those that are given, or else the transport's default. */
    public Duration in(Map<PeerTimeout, Duration> given) {
        return given.getOrDefault(this, of(DEFAULTS));
    }

    /** Its value in a transport. */
    public Duration of(TransportConfig config) {
        return switch (this) {
            case DIAL -> config.dialTimeout();
            case STREAM -> config.streamTimeout();
            case UNREACHABLE -> config.unreachableTimeout();
            case PROXIED_STREAM_AGE -> config.proxiedStreamAge();
            case LINK_HEARTBEAT -> config.linkHeartbeatInterval();
            case ACK -> config.ackInterval();
            case IDLE_ACK -> config.ackIdleInterval();
            case READ -> config.readTimeout();
            case ETCD_REDIAL -> config.pullRedial();
            case MIN_REDIAL -> config.redialMin();
            case MAX_REDIAL -> config.redialMax();
            case REFUSED_REDIAL -> config.refusedRedial();
            case PROBE -> config.probeInterval();
            case SNAPSHOT -> config.snapshotTimeout();
        };
    }

    static void apply(Map<PeerTimeout, Duration> given, TransportConfig.Builder config) {
        config.dialTimeout(DIAL.in(given))
                .streamTimeout(STREAM.in(given))
                .unreachableTimeout(UNREACHABLE.in(given))
                .proxiedStreamAge(PROXIED_STREAM_AGE.in(given))
                .linkHeartbeatInterval(LINK_HEARTBEAT.in(given))
                .acknowledgements(ACK.in(given), IDLE_ACK.in(given))
                .pullStreams(READ.in(given), ETCD_REDIAL.in(given))
                .redial(MIN_REDIAL.in(given), MAX_REDIAL.in(given), REFUSED_REDIAL.in(given))
                .probeInterval(PROBE.in(given))
                .snapshotTimeout(SNAPSHOT.in(given));
    }
}
