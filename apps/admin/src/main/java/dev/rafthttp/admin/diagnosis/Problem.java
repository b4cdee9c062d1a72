package dev.rafthttp.admin.diagnosis;

/**
 * Something that is wrong now.
 *
 * @param kind a stable identifier, for programs
 * @param severity {@code critical} or {@code warning}
 * @param message one line, for people
 */
public record Problem(String kind, String severity, String message) {}
