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
import dev.rafthttp.relay.ScriptedRelay;
import java.io.PrintStream;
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
            Commands.EXIT_3 + "; with --faults-script and --check-safety also: the members violated a safety property"
        })
@Examples("""
        # One relay in front of a new cluster. Its dashboard is at --listen-node.
        rafthttp relay --initial-cluster a=http://127.0.0.1:11380,b=http://127.0.0.1:11381 \\
            --initial-cluster-token lab --target-port-offset 10000 --listen-node http://127.0.0.1:2381
        # A relay on the host of each member; this one learns the cluster from b and the relay of a.
        rafthttp relay --local b --targets b=http://127.0.0.1:21381 \\
            --listen-uplink http://10.0.0.2:2480 --join http://10.0.0.1:2480
        """)
public final class RelayCommand extends ServiceCommand {
    @Mixin
    private RelayFlags flags;

    private final PrintStream out;
    private final PrintStream err;
    private final CountDownLatch stop;

    /**
     * @param errors the errors found so far
     * @param out gets the report of a script
     * @param stop ends the command when it is counted down
     */
    public RelayCommand(ValidationErrors errors, PrintStream out, PrintStream err, CountDownLatch stop) {
        super(errors, stop);
        this.out = out;
        this.err = err;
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
        return () -> {
            Relay relay = new Relay(names, options);
            return options.script()
                    .<Service>map(script -> new ScriptedRelay(relay, script, out, err, stop::countDown))
                    .orElse(relay);
        };
    }
}
