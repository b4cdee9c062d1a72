package dev.rafthttp.admin.config;

import java.util.List;

/** Thrown if a configuration cannot work. The command then ends with status 2. */
public final class WrongOptionsException extends RuntimeException {
    private final List<String> mistakes;

    WrongOptionsException(List<String> mistakes) {
        super(String.join("; ", mistakes));
        this.mistakes = List.copyOf(mistakes);
    }

    /** One line each: the option, the value and what is expected. */
    public List<String> mistakes() {
        return mistakes;
    }
}
