package dev.rafthttp.bench;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Validates command-line arguments. */
final class Arguments {
    private Arguments() {}

    static void atLeast(CommandLine command, String option, long value, long least) {
        if (value < least) {
            throw new ParameterException(command, option + " is " + value + ", not " + least + " or more");
        }
    }

    static void within(CommandLine command, String option, long value, long least, long most) {
        if (value < least || value > most) {
            throw new ParameterException(command, option + " is " + value + ", not " + least + " to " + most);
        }
    }
}
