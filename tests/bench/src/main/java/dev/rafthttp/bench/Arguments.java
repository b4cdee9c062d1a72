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

    static void positive(CommandLine command, String option, double value) {
        if (value <= 0) {
            throw new ParameterException(command, option + " must be greater than 0 (got " + value + ")");
        }
    }
}
