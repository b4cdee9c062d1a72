package dev.rafthttp.cli;

import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.MemberOptions;
import dev.rafthttp.cli.options.OptionException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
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
            names = "--server-id",
            paramLabel = "ID",
            description = "Print only the member ID of this hashicorp/raft server ID.")
    private @Nullable String serverId;

    MemberIdCommand(PrintStream out) {
        this.out = out;
    }

    @Override
    public Integer call() throws NoSuchAlgorithmException {
        if (serverId != null) {
            print("member", memberId(serverId));
            return 0;
        }
        print("member", member.derivedId().value());
        print("cluster", ClusterIdentity.clusterId(member.derivedIds().values()).value());
        return 0;
    }

    /** WIRE: the same rule as {@code MemberID} in {@code clients/go/hashicorpraft}. */
    private static long memberId(String serverId) throws NoSuchAlgorithmException {
        if (serverId.isEmpty()) {
            throw OptionException.because("--server-id", serverId, "must not be empty");
        }
        if (serverId.matches("[1-9a-f][0-9a-f]{0,15}")) {
            return Long.parseUnsignedLong(serverId, 16);
        }
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(serverId.getBytes(StandardCharsets.UTF_8));
        return ByteBuffer.wrap(hash).getLong();
    }

    private void print(String label, long id) {
        out.println(label + " " + (decimal ? Long.toUnsignedString(id) : Long.toHexString(id)));
    }
}
