package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.state.Folders;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option for the directory in which a command keeps what was changed through its API. */
public class StateOptions {
    @Option(
            names = Folders.STATE_DIR,
            paramLabel = "DIR",
            description =
                    "where changes that are made through the API are kept (default ./ID.rafthttp/state of a sidecar,"
                            + " ./ID.rafthttp/relay of a relay; ID is the member's or, without --local, the cluster's)")
    public @Nullable String stateDir;

    /** Reads the directory; empty if none is given, or a wrong one, which is added to the errors. */
    public Optional<Path> check(ValidationErrors errors) {
        return Values.path(Folders.STATE_DIR, stateDir, "a directory", errors);
    }
}
