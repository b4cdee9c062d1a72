package dev.rafthttp.cli.options;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The examples with which a command's help begins. If the command has so many options that they stand under headings,
 * {@code --help} explains only those that the examples use, and leaves the rest to {@code --help-all}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Examples {
    /** Lines for a shell: comments, and commands that begin with {@code rafthttp}. */
    String value();
}
