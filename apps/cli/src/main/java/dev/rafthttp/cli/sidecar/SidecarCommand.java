package dev.rafthttp.cli.sidecar;

import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.ServiceCommand;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.SidecarOptions;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The command {@code rafthttp sidecar}. */
@Command(
        name = "sidecar",
        description =
                "Carries the messages of one Raft node. The node may be written in any language, and talks plain HTTP to"
                        + " the sidecar.",
        exitCodeList = {Commands.EXIT_0, Commands.EXIT_1, Commands.EXIT_2, Commands.EXIT_3})
@Examples("""
        # Member a of two. Its node posts and reads /v1/messages at --listen-node.
        rafthttp sidecar --name a --initial-cluster a=http://127.0.0.1:2380,b=http://127.0.0.1:2390 \\
            --listen-node http://127.0.0.1:2381
        # With IDs of the node's own choice, for a node that has its messages posted to it.
        rafthttp sidecar --member-id 1 --cluster-id 1 --callback-url http://127.0.0.1:9000/raft \\
            --peer 1=http://127.0.0.1:2380 --peer 2=http://127.0.0.1:2390
        """)
public final class SidecarCommand extends ServiceCommand {
    @Mixin
    private SidecarFlags flags;

    /**
     * @param errors the errors found so far
     * @param stop ends the command when it is counted down
     */
    public SidecarCommand(ValidationErrors errors, CountDownLatch stop) {
        super(errors, stop);
    }

    @Override
    protected Supplier<Service> check(ValidationErrors found, LogNames names) {
        SidecarOptions options = new SidecarChecks(flags, found).conclude();
        options.names().names().forEach(names::put);
        return () -> new Sidecar(options);
    }
}
