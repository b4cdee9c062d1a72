package dev.rafthttp.sidecar.member;

import dev.rafthttp.options.Commands;
import dev.rafthttp.options.LogNames;
import dev.rafthttp.options.Mistakes;
import dev.rafthttp.options.ServiceCommand;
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
