package dev.rafthttp.safety;

import java.util.List;

/**
 * The results of a {@link SafetyChecker}.
 *
 * @param messages the number of messages checked
 * @param count the number of distinct violations
 * @param violations the earliest violations, in detection order
 */
public record SafetyReport(long messages, long count, List<SafetyViolation> violations) {}
