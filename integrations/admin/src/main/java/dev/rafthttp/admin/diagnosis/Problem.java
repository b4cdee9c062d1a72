package dev.rafthttp.admin.diagnosis;

/**
 * A current problem of a sidecar or relay.
 *
 * @param kind a stable, machine-readable identifier
 * @param severity {@code critical} or {@code warning}
 * @param message a human-readable, one-line description
 */
public record Problem(String kind, String severity, String message) {
    static final String CRITICAL = "critical";

    public boolean isCritical() {
        return severity.equals(CRITICAL);
    }
}
