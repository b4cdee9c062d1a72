package dev.rafthttp.cli.sidecar;

import dev.rafthttp.admin.config.Service;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.cli.options.ServiceCommand;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.MemberNames;
import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code rafthttp sidecar}: runs the transport for one Raft node. */
@Command(
        name = SidecarCommand.NAME,
        description = "Run the transport for one Raft node. The node can be written in any language and connects"
                + " to the sidecar with a client or with rafthttp attach.",
        exitCodeList = {Commands.EXIT_0, Commands.EXIT_1, Commands.EXIT_2, Commands.EXIT_3})
@Examples("""
        # Run member a of a two-member cluster. The node connects to --listen-node.
        rafthttp sidecar --name a --initial-cluster a=http://127.0.0.1:2380,b=http://127.0.0.1:2390 \\
            --listen-node http://127.0.0.1:2381
        # Use explicit IDs, and let the node connect to a Unix socket.
        rafthttp sidecar --member-id 1 --cluster-id 1 --listen-node unix:/run/rafthttp/node.sock \\
            --peer 1=http://127.0.0.1:2380 --peer 2=http://127.0.0.1:2390
        """)
public final class SidecarCommand extends ServiceCommand {
    static final String NAME = "sidecar";

    private final WarmUp warmUp;

    @Mixin
    private final SidecarArguments arguments = new SidecarArguments();

    @Mixin
    private final LogOptions log = new LogOptions();

    /** @param stop counted down to stop the command */
    public SidecarCommand(CountDownLatch stop) {
        this(System.out, stop, new WarmUp());
    }

    /** @param warmUp awaited before the sidecar starts */
    public SidecarCommand(PrintStream out, CountDownLatch stop, WarmUp warmUp) {
        super(out, stop);
        this.warmUp = warmUp;
    }

    @Override
    protected Findings check(ListenAddresses listeners) {
        SidecarOptions options = configure(listeners);
        return new Findings(
                List.of("Cluster ID: " + options.cluster().id(), "Member ID: " + options.member()),
                Sidecar.check(options, arguments.testing().instruments(Optional.of(options.member()))),
                "whether the node can connect, and the peers that it sets");
    }

    private SidecarOptions configure(ListenAddresses listeners) {
        SidecarOptions options = arguments.options(listeners);
        startLog(log);
        // The sidecar logs its peers before it can be asked for their names.
        Logs.nameMembers(new MemberNames(options.cluster().names())::find);
        return options;
    }

    @Override
    protected Optional<Service> create(ListenAddresses listeners) throws InterruptedException {
        SidecarOptions options = configure(listeners);
        arguments.peerTls().ifPresent(warmUp::include);
        if (!warmUp.await(stop)) {
            return Optional.empty();
        }
        return Optional.of(new Sidecar(options, arguments.testing().instruments(Optional.of(options.member()))));
    }
}
