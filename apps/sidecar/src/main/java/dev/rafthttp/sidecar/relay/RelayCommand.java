package dev.rafthttp.sidecar.relay;

import dev.rafthttp.options.Commands;
import dev.rafthttp.options.LogNames;
import dev.rafthttp.options.Mistakes;
import dev.rafthttp.options.ServiceCommand;
import java.io.PrintStream;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The command {@code rafthttp relay}. */
@Command(
        name = "relay",
        description =
                "Stands between the members of an etcd cluster: on every front it is that member towards the others. It"
                        + " decodes and counts every message, and passes everything on.",
        exitCodeList = {
            Commands.EXIT_0,
            Commands.EXIT_1,
            Commands.EXIT_2,
            Commands.EXIT_3 + "; with --faults-script and --check-safety also: the members broke a promise of Raft"
        })
public final class RelayCommand extends ServiceCommand {
    @Mixin
    private RelayFlags flags;

    private final PrintStream out;
    private final PrintStream err;
    private final CountDownLatch stop;

    /**
     * @param mistakes the mistakes found so far
     * @param out gets the report of a script
     * @param stop ends the command when it is counted down
     */
    public RelayCommand(Mistakes mistakes, PrintStream out, PrintStream err, CountDownLatch stop) {
        super(mistakes, stop);
        this.out = out;
        this.err = err;
        this.stop = stop;
    }

    @Override
    protected Supplier<Service> check(Mistakes found, LogNames names) {
        RelayOptions options = new RelayChecks(flags, found, names).conclude();
        return () -> {
            Relay relay = new Relay(names, options);
            return options.script()
                    .<Service>map(script -> new ScriptedRelay(relay, script, out, err, stop::countDown))
                    .orElse(relay);
        };
    }
}
