package dev.rafthttp.admin.config;

import java.util.List;

/** Thrown if a configuration cannot work. The command then ends with status 2. */
public final class ValidationException extends RuntimeException {
    private final List<String> errors;

    ValidationException(List<String> errors) {
        super(String.join("; ", errors));
        this.errors = List.copyOf(errors);
    }

    /** One line each: the option, the value and what is expected. */
    public List<String> errors() {
        return errors;
    }
}
