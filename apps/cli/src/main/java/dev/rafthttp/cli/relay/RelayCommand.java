package dev.rafthttp.cli.relay;

import dev.rafthttp.TlsStatus;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.ServiceCommand;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.tls.TlsUsage;
import dev.rafthttp.relay.Identity;
import dev.rafthttp.relay.PendingRelay;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.proxy.Topology;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code rafthttp relay}: runs a relay for an etcd cluster. */
@Command(
        name = "relay",
        description = "Relay the peer traffic of an etcd cluster. The relay listens on the members' advertised URLs,"
                + " decodes every message, and forwards it.",
        exitCodeList = {Commands.EXIT_0, Commands.EXIT_1, Commands.EXIT_2, Commands.EXIT_3})
@Examples("""
        # Run one relay in front of a new cluster. The dashboard is served at --listen-node.
        rafthttp relay --initial-cluster a=http://127.0.0.1:11380,b=http://127.0.0.1:11381 \\
            --initial-cluster-token lab --target-port-offset 10000 --listen-node http://127.0.0.1:2381
        # Run a relay on each member's host. This one discovers the cluster from member b.
        rafthttp relay --local b --targets b=http://127.0.0.1:21381 \\
            --listen-uplink http://10.0.0.2:2480 --uplinks a=http://10.0.0.1:2480
        """)
public final class RelayCommand extends ServiceCommand {
    @Mixin
    private final RelayArguments arguments = new RelayArguments();

    @Mixin
    private final LogOptions log = new LogOptions();

    /** @param stop counted down to stop the command */
    public RelayCommand(PrintStream out, CountDownLatch stop) {
        super(out, stop);
    }

    @Override
    protected Findings check(ListenAddresses listeners) {
        RelayArguments.Plan plan = arguments.plan(listeners);
        startLog(log);
        Optional<RelayOptions> options = plan.derived().or(plan.lookup()::saved).map(plan.options());
        List<TlsStatus> tls = new ArrayList<>(List.of(plan.api().inspectTls()));
        if (options.isPresent()) {
            Topology topology = options.get().topology();
            tls.addAll(Relay.check(options.get(), arguments.testing().instruments(topology.local())));
            List<String> ids = new ArrayList<>(List.of("Cluster ID: " + topology.cluster()));
            options.get().members().forEach(member -> ids.add("Member ID of " + member.name() + ": " + member.id()));
            return new Findings(ids, tls, "whether the members' frontend addresses can be bound");
        }
        TlsUsage usage = plan.listensPlain() ? TlsUsage.CLIENT : TlsUsage.SERVER;
        plan.lookup().tls().ifPresent(files -> tls.add(TlsReloader.inspect(files, usage)));
        Directories.dryRun().lock(Directories.STATE_DIR, plan.storage().stateDir());
        Directories.dryRun().lock(Directories.SNAPSHOT_DIR, plan.storage().snapshotDir());
        return new Findings(
                List.of(),
                tls,
                "everything that depends on the members, because "
                        + plan.storage().stateDir() + " has no saved cluster");
    }

    @Override
    protected Optional<Service> create(ListenAddresses listeners) {
        RelayArguments.Plan plan = arguments.plan(listeners);
        startLog(log);
        Function<Identity, Relay> relay = plan.options()
                .andThen(options -> new Relay(
                        options,
                        arguments.testing().instruments(options.topology().local())));
        return plan.derived()
                .<Service>map(relay)
                .or(() -> Optional.of(new PendingRelay(plan.lookup(), relay, plan.grace(), stop)));
    }
}
