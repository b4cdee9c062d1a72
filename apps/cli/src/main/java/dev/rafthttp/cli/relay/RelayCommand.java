package dev.rafthttp.cli.relay;

import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.ServiceCommand;
import dev.rafthttp.relay.PendingRelay;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The command {@code rafthttp relay}. */
@Command(
        name = "relay",
        description =
                "Stands between the members of an etcd cluster: on every frontend it is that member towards the others. It"
                        + " decodes and counts every message, and passes everything on.",
        exitCodeList = {
            Commands.EXIT_0,
            Commands.EXIT_1,
            Commands.EXIT_2,
            Commands.EXIT_3
        })
@Examples("""
        # One relay in front of a new cluster. Its dashboard is at --listen-node.
        rafthttp relay --initial-cluster a=http://127.0.0.1:11380,b=http://127.0.0.1:11381 \\
            --initial-cluster-token lab --target-port-offset 10000 --listen-node http://127.0.0.1:2381
        # A relay on the host of each member; this one learns the cluster from b.
        rafthttp relay --local b --targets b=http://127.0.0.1:21381 \\
            --listen-uplink http://10.0.0.2:2480 --uplinks a=http://10.0.0.1:2480
        """)
public final class RelayCommand extends ServiceCommand {
    @Mixin
    private RelayFlags flags;

    private final CountDownLatch stop;

    /**
     * @param errors the errors found so far
     * @param stop ends the command when it is counted down
     */
    public RelayCommand(ValidationErrors errors, CountDownLatch stop) {
        super(errors, stop);
        this.stop = stop;
    }

    @Override
    protected Supplier<Service> check(ValidationErrors found, LogNames names) {
        RelayChecks.Checked checked = new RelayChecks(flags, found, names).conclude();
        if (checked.derived().isEmpty()) {
            return () -> new PendingRelay(
                    checked.lookup(),
                    checked.options().andThen(learned -> new Relay(names, learned)),
                    checked.grace(),
                    stop);
        }
        RelayOptions options = checked.options().apply(checked.derived().get());
        return () -> new Relay(names, options);
    }
}
