package dev.rafthttp.bench;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Validates command-line arguments. */
final class Arguments {
    private Arguments() {}

    static void atLeast(CommandLine command, String option, long value, long min) {
        if (value < min) {
            throw new ParameterException(command, option + " must be at least " + min + " (got " + value + ")");
        }
    }

    static void within(CommandLine command, String option, long value, long min, long max) {
        if (value < min || value > max) {
            throw new ParameterException(
                    command, option + " must be between " + min + " and " + max + " (got " + value + ")");
        }
    }
}
