package dev.rafthttp.cli.sidecar;

import dev.rafthttp.admin.config.Service;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.Mistakes;
import dev.rafthttp.cli.options.ServiceCommand;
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
public final class SidecarCommand extends ServiceCommand {
    @Mixin
    private SidecarFlags flags;

    /**
     * @param mistakes the mistakes found so far
     * @param stop ends the command when it is counted down
     */
    public SidecarCommand(Mistakes mistakes, CountDownLatch stop) {
        super(mistakes, stop);
    }

    @Override
    protected Supplier<Service> check(Mistakes found, LogNames names) {
        SidecarOptions options = new SidecarChecks(flags, found).conclude();
        options.names().names().forEach(names::put);
        return () -> new Sidecar(options);
    }
}
