package dev.rafthttp.cli.relay;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.MemberList;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code rafthttp insert plan}: prints an {@link InsertionPlan}. etcdctl asks the cluster, because it already has the credentials. */
@Command(
        name = "plan",
        description = "Prints the commands that put relays into a running etcd cluster. It reads the members from"
                + " standard input, and changes nothing.",
        exitCodeList = {"0:the plan was printed", "1:there is no plan for this input", Commands.EXIT_2})
@Examples("""
        etcdctl member list -w json | rafthttp insert plan
        """)
public final class InsertPlanCommand implements Callable<Integer> {
    private static final String FRONTEND_PORT = "--first-frontend-port";
    private static final String UPLINK_PORT = "--uplink-port";
    private static final InsertionPlan.Ports USUAL = new InsertionPlan.Ports(10_000, 11_380, 2_480);

    private final ValidationErrors errors;
    private final InputStream in;
    private final PrintStream out;

    @Option(
            names = RelayFlags.TARGET_PORT_OFFSET,
            paramLabel = "N",
            description = "a member will listen at its peer URL with N added to the port (default 10000)")
    private @Nullable String offset;

    @Option(
            names = FRONTEND_PORT,
            paramLabel = "PORT",
            description = "with several hosts, the new peer URLs have this port and the next ones (default 11380)")
    private @Nullable String frontendPort;

    @Option(
            names = UPLINK_PORT,
            paramLabel = "PORT",
            description = "with several hosts, the port at which the relays reach each other (default 2480)")
    private @Nullable String uplinkPort;

    /** @param errors the errors found so far */
    public InsertPlanCommand(ValidationErrors errors, InputStream in, PrintStream out) {
        this.errors = errors;
        this.in = in;
        this.out = out;
    }

    @Override
    public Integer call() throws IOException {
        InsertionPlan.Ports ports = new InsertionPlan.Ports(
                RelayChecks.portOffset(offset, errors).orElse(USUAL.offset()),
                Values.number(FRONTEND_PORT, frontendPort, 1, DiscoveryOptions.MAX_PORT, USUAL.firstFrontend(), errors),
                Values.number(UPLINK_PORT, uplinkPort, 1, DiscoveryOptions.MAX_PORT, USUAL.uplink(), errors));
        errors.throwIfAny();
        MemberList cluster = read();
        try {
            new InsertionPlan(cluster, ports).lines().forEach(out::println);
        } catch (IllegalArgumentException e) {
            throw new CannotRunException("cluster " + cluster.cluster() + ": " + e.getMessage(), e);
        }
        return 0;
    }

    private MemberList read() throws IOException {
        String expected = "standard input: expected what \"etcdctl member list -w json\" prints; ";
        byte[] input = in.readNBytes(MemberList.MAX_BYTES + 1);
        if (input.length > MemberList.MAX_BYTES) {
            throw new CannotRunException(expected + "it has more than " + MemberList.MAX_BYTES + " bytes");
        }
        try {
            return MemberList.parseEtcdctl(input);
        } catch (IllegalArgumentException e) {
            throw new CannotRunException(expected + e.getMessage(), e);
        }
    }
}
