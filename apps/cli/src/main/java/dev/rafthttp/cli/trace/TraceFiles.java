package dev.rafthttp.cli.trace;

import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Values;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The files of a trace that a command reads one after the other, the oldest first. */
public record TraceFiles(List<Path> paths) {
    /** For the help of the commands. */
    public static final String DESCRIPTION = "files that trace record has written, the oldest first: FILE.1 FILE";

    private static final String EXPECTED = "a file that trace record has written";

    /** Reads the arguments; what is wrong is added to the errors. */
    public static TraceFiles of(List<String> names, ValidationErrors errors) {
        if (names.isEmpty()) {
            errors.missing("FILE", EXPECTED);
        }
        return new TraceFiles(names.stream()
                .map(name -> Values.path("FILE", name, EXPECTED, errors))
                .flatMap(Optional::stream)
                .toList());
    }

    /**
     * Reads all of them.
     *
     * @throws IOException if one cannot be read. It names the file
     */
    public void read(TraceReader.Sink sink) throws IOException {
        for (Path path : paths) {
            try (InputStream trace = Files.newInputStream(path)) {
                TraceReader.read(trace, sink);
            } catch (NoSuchFileException e) {
                throw new IOException(path + ": there is no such file", e);
            } catch (IOException e) {
                throw new IOException(path + ": " + e.getMessage(), e);
            }
        }
    }
}
