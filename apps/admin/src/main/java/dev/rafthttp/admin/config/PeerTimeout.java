package dev.rafthttp.admin.config;

import dev.rafthttp.transport.JettyRaftTransport;
import java.time.Duration;

/** The timeouts and intervals of the transport that a sidecar or relay can set. */
public enum PeerTimeout {
    UNREACHABLE,
    PROXIED_STREAM_AGE,
    SNAPSHOT;

    void apply(Duration value, JettyRaftTransport.Builder transport) {
        switch (this) {
            case UNREACHABLE -> transport.unreachableTimeout(value);
            case PROXIED_STREAM_AGE -> transport.proxiedStreamAge(value);
            case SNAPSHOT -> transport.snapshotTimeout(value);
        }
    }
}
