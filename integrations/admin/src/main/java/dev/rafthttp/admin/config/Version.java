package dev.rafthttp.admin.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;

/**
 * Identifies this build.
 *
 * @param number the Maven project version
 * @param commit the abbreviated Git commit, with {@code -dirty} if files were modified; empty without a repository
 */
public record Version(String number, Optional<String> commit) {
    /** Reads the resource that the build generates. */
    public static Version current() {
        Properties build = new Properties();
        try (InputStream file = Objects.requireNonNull(Version.class.getResourceAsStream("version.txt"))) {
            build.load(file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the version.txt resource", e);
        }
        return new Version(
                build.getProperty("version"),
                Optional.of(build.getProperty("commit")).filter(commit -> !commit.isEmpty()));
    }

    @Override
    public String toString() {
        return "rafthttp " + number + commit.map(id -> " (commit " + id + ")").orElse("");
    }
}
