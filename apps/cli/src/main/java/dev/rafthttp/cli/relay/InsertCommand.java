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
                + " standard input, and changes nothing.",
        exitCodeList = {"0:Success", "1:There is no plan for this input", Commands.EXIT_2})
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
            description = "Added to the port of each peer URL to get the port on which the member will listen.")
    private int offset;

    @Option(
            names = "--first-frontend-port",
            paramLabel = "PORT",
            defaultValue = "11380",
            converter = Port.class,
            description = "First of the consecutive ports of the new peer URLs, if there are several hosts.")
    private int frontendPort;

    @Option(
            names = "--uplink-port",
            paramLabel = "PORT",
            defaultValue = "2480",
            converter = Port.class,
            description = "Port on which the relays reach each other, if there are several hosts.")
    private int uplinkPort;

    static final class Port implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            int port = text.matches("\\d{1,5}") ? Integer.parseInt(text) : 0;
            if (port < 1 || port > DiscoveryOptions.MAX_PORT) {
                throw new IllegalArgumentException("expected a number from 1 to " + DiscoveryOptions.MAX_PORT);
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
