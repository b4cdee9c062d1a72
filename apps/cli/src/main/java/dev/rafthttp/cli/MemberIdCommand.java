package dev.rafthttp.cli;

import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.MemberOptions;
import dev.rafthttp.cli.options.OptionException;
import java.io.PrintStream;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code rafthttp member-id}: prints the member ID and the cluster ID, one per line. */
@Command(
        name = "member-id",
        description = "Print the member and cluster IDs that etcd derives from peer URLs. For members added after"
                + " bootstrap, use 'etcdctl member list' instead.",
        exitCodeList = {"0:Success", Commands.EXIT_2})
@Examples("""
        rafthttp member-id --name a --initial-cluster a=http://127.0.0.1:2380,b=http://127.0.0.1:2390
        rafthttp member-id --server-id node-1
        """)
final class MemberIdCommand implements Callable<Integer> {
    private final PrintStream out;

    @Mixin
    private final MemberOptions member = new MemberOptions();

    @Option(
            names = "--decimal",
            fallbackValue = "true",
            description = "Print IDs in decimal, as used in JSON messages, instead of hexadecimal.")
    private boolean decimal;

    @Option(
            names = MemberOptions.SERVER_ID,
            paramLabel = "ID",
            description = "Print only the member ID of this server ID.")
    private @Nullable String serverId;

    MemberIdCommand(PrintStream out) {
        this.out = out;
    }

    @Override
    public Integer call() {
        if (serverId != null) {
            print(
                    "member",
                    OptionException.convert(MemberOptions.SERVER_ID, serverId, MemberId::fromServerId)
                            .value());
            return 0;
        }
        print("member", member.derivedId().value());
        print("cluster", ClusterIdentity.clusterId(member.derivedIds().values()).value());
        return 0;
    }

    private void print(String label, long id) {
        out.println(label + " " + (decimal ? Long.toUnsignedString(id) : Long.toHexString(id)));
    }
}
