package dev.rafthttp.cli.relay;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.MemberList;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/**
 * {@code rafthttp insert}: prints an {@link InsertionPlan}. Reads etcdctl's output instead of querying the cluster, so
 * that it needs no credentials.
 */
@Command(
        name = "insert",
        description = "Print the commands that insert relays into a running etcd cluster. Reads the member list from"
                + " standard input and does not modify the cluster.",
        exitCodeList = {"0:Success", "1:The member list is invalid or unsupported", Commands.EXIT_2})
@Examples("""
        etcdctl member list -w json | rafthttp insert
        """)
public final class InsertCommand implements Callable<Integer> {
    private final InputStream in;
    private final PrintStream out;

    @Option(
            names = RelayArguments.TARGET_PORT_OFFSET,
            paramLabel = "N",
            defaultValue = "10000",
            converter = RelayArguments.PortOffset.class,
            description = "Offset added to each member's peer port to compute its new listen port.")
    private int offset;

    @Option(
            names = "--first-frontend-port",
            paramLabel = "PORT",
            defaultValue = "11380",
            converter = Port.class,
            description = "First port of the range used for the new peer URLs in a multi-host cluster.")
    private int frontendPort;

    @Option(
            names = "--uplink-port",
            paramLabel = "PORT",
            defaultValue = "2480",
            converter = Port.class,
            description = "Port for relay-to-relay traffic in a multi-host cluster.")
    private int uplinkPort;

    static final class Port implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            int port = text.matches("\\d{1,5}") ? Integer.parseInt(text) : 0;
            if (port < 1 || port > DiscoveryOptions.MAX_PORT) {
                throw new IllegalArgumentException("port must be between 1 and " + DiscoveryOptions.MAX_PORT);
            }
            return port;
        }
    }

    public InsertCommand(InputStream in, PrintStream out) {
        this.in = in;
        this.out = out;
    }

    @Override
    public Integer call() throws IOException {
        InsertionPlan.Ports ports = new InsertionPlan.Ports(offset, frontendPort, uplinkPort);
        MemberList cluster = read();
        try {
            new InsertionPlan(cluster, ports).lines().forEach(out::println);
        } catch (IllegalArgumentException e) {
            throw new CannotRunException(
                    "cannot insert relays into cluster " + cluster.cluster() + ": " + e.getMessage(), e);
        }
        return 0;
    }

    private MemberList read() throws IOException {
        String prefix = "cannot parse standard input as \"etcdctl member list -w json\" output: ";
        byte[] input = in.readNBytes(MemberList.MAX_BYTES + 1);
        if (input.length > MemberList.MAX_BYTES) {
            throw new CannotRunException(prefix + "input exceeds " + MemberList.MAX_BYTES + " bytes");
        }
        try {
            return MemberList.parseEtcdctl(input);
        } catch (IllegalArgumentException e) {
            throw new CannotRunException(prefix + e.getMessage(), e);
        }
    }
}
