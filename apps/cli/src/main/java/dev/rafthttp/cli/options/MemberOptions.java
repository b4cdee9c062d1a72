package dev.rafthttp.cli.options;

import dev.rafthttp.MemberId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that identify a member and its cluster, compatible with etcd's. */
public class MemberOptions extends ClusterOptions {
    public static final String NAME = "--name";
    public static final String SERVER_ID = "--server-id";

    @Option(names = NAME, paramLabel = "NAME", description = "Name of this member in --initial-cluster.")
    public @Nullable String name;

    /** Returns this member's ID, derived with etcd's algorithm. */
    public final MemberId derivedId() {
        if (initialCluster.isEmpty()) {
            throw OptionException.missing(INITIAL_CLUSTER, "specify NAME=URL for every member");
        }
        if (name == null) {
            throw OptionException.missing(NAME, "specify this member's name in " + INITIAL_CLUSTER);
        }
        checkName(NAME, name);
        return Objects.requireNonNull(derivedIds().get(name));
    }
}
