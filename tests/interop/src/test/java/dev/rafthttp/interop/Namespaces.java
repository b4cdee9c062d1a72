package dev.rafthttp.interop;

import dev.rafthttp.testkit.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Simulates hosts with network namespaces. Each host has its own loopback interface, so all hosts can use the same
 * loopback URLs. Each also has an address on a subnet shared with the local machine.
 *
 * <p>The bridge runs in its own namespace to bypass the machine's packet filter.
 */
final class Namespaces implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** A subnet of 198.18.0.0/15, which is reserved for benchmarks and never routed (RFC 2544). */
    private static final String SUBNET = "198.18.%d.%d";

    private static final int HUB = 254;
    private static final int MACHINE = 253;

    private final String tag;
    private final int subnet;
    private final List<String> created = new ArrayList<>();
    private final Thread deleteAtExit = new Thread(this::delete, "delete-namespaces");
    private int hosts;

    /** Creates the bridge network. Requires root. */
    Namespaces() {
        // Interface names are limited to 15 characters.
        tag = "rh" + Integer.toString(ThreadLocalRandom.current().nextInt(36 * 36 * 36 * 36), 36);
        subnet = ThreadLocalRandom.current().nextInt(1, 255);
        Runtime.getRuntime().addShutdownHook(deleteAtExit);
        try {
            create(hub());
            in(hub(), "link add bridge type bridge");
            in(hub(), "addr add " + address(HUB) + "/24 dev bridge");
            in(hub(), "link set bridge up");
            ip("link add " + tag + " type veth peer name machine netns " + hub());
            in(hub(), "link set machine master bridge up");
            ip("addr add " + address(MACHINE) + "/24 dev " + tag);
            ip("link set " + tag + " up");
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Creates a host attached to the bridge. */
    Host host(String name) {
        String namespace = tag + "-" + name;
        String address = address(++hosts);
        create(namespace);
        String port = "host" + hosts;
        in(hub(), "link add " + port + " type veth peer name eth0 netns " + namespace);
        in(hub(), "link set " + port + " master bridge up");
        in(namespace, "addr add " + address + "/24 dev eth0");
        in(namespace, "link set eth0 up");
        // Add an unused default route, because etcd logs a warning if there is none.
        in(namespace, "route add default via " + address(HUB));
        return new Host(name, List.of("nsenter", "--net=/run/netns/" + namespace, "--"), address);
    }

    /** Deletes all namespaces. The caller is responsible for stopping the processes in them. */
    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(deleteAtExit);
        } catch (IllegalStateException e) {
            // The JVM is shutting down, so the shutdown hook will delete the namespaces.
            return;
        }
        delete();
    }

    private synchronized void delete() {
        List<String> all = List.copyOf(created);
        created.clear();
        Closeables.closeAll(all.stream()
                .map(namespace -> (AutoCloseable) () -> ip("netns del " + namespace))
                .toList());
    }

    private String hub() {
        return tag + "-hub";
    }

    private String address(int host) {
        return SUBNET.formatted(subnet, host);
    }

    private synchronized void create(String namespace) {
        ip("netns add " + namespace);
        created.add(namespace);
        in(namespace, "link set lo up");
    }

    private static void in(String namespace, String arguments) {
        ip("-netns " + namespace + " " + arguments);
    }

    private static void ip(String arguments) {
        List<String> command = new ArrayList<>(List.of("ip"));
        command.addAll(List.of(arguments.split(" ")));
        Command.of(command).timeout(TIMEOUT).check();
    }
}
