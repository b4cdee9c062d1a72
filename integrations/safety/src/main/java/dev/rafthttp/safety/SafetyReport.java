package dev.rafthttp.safety;

import java.util.List;

/**
 * What a checker has found so far.
 *
 * @param messages how many messages it has seen
 * @param count how many violations it has found. Messages that repeat a violation count once
 * @param violations the first violations, in the order in which they were found
 */
public record SafetyReport(long messages, long count, List<SafetyViolation> violations) {}
