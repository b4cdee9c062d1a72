package dev.rafthttp.conformance.member;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The addresses and IDs of all members, for the placeholders of a command. All addresses are on loopback. The command
 * of a relay contains {@code {targets}}. The member then has a frontend, where the relay listens, and a target, where the
 * kit plays the member. Immutable.
 */
public final class Fixture {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([a-z-]+)}");
    private static final String TOKEN = "conformance";

    /** Above the ports of this project's examples, and below those that systems give to outgoing connections. */
    private static final int FIRST_PORT = 13_000;

    private static final int LAST_PORT = 19_999;

    private final int port = freePort();
    private final int nodePort = freePort();
    private final int clientPort = freePort();
    private final int peerPort = freePort();
    private final int otherPort = freePort();
    private final int memberTarget = freePort();
    private final int peerFrontend = freePort();
    private final int otherFrontend = freePort();
    private final List<String> template;
    private final boolean isRelay;
    private final Ids ids;
    private final Map<String, String> values;

    /**
     * Finds free ports for all members.
     *
     * @param template a command with placeholders
     * @throws IllegalArgumentException if a placeholder is not known
     */
    public Fixture(List<String> template) {
        this.template = List.copyOf(template);
        this.isRelay = names("targets");
        this.ids = names("member") ? Ids.CAPTURED : Ids.derived(TOKEN, url(port), peerUrl(), otherUrl());
        this.values = Map.ofEntries(
                Map.entry("port", Integer.toString(port)),
                Map.entry("url", url(port)),
                Map.entry("member", Long.toHexString(ids.member())),
                Map.entry("peer", Long.toHexString(ids.peer())),
                Map.entry("peer-url", peerUrl()),
                Map.entry("other", Long.toHexString(ids.other())),
                Map.entry("other-url", otherUrl()),
                Map.entry("cluster", Long.toHexString(ids.cluster())),
                Map.entry("token", TOKEN),
                Map.entry("initial-cluster", named(url(port), peerUrl(), otherUrl())),
                Map.entry("targets", named(url(memberTarget), url(peerPort), url(otherPort))),
                Map.entry("node-url", url(nodePort)),
                Map.entry("client-url", url(clientPort)));
        // Fails here if a placeholder is unknown, and not only when the implementation is started.
        command(Path.of("."));
    }

    private boolean names(String placeholder) {
        return template.stream().anyMatch(word -> word.contains("{" + placeholder + "}"));
    }

    /**
     * The command for a run of the implementation.
     *
     * @param folder an empty one, for its data
     */
    List<String> command(Path folder) {
        return template.stream()
                .map(word -> PLACEHOLDER
                        .matcher(word)
                        .replaceAll(found -> Matcher.quoteReplacement(value(found.group(1), folder))))
                .toList();
    }

    private String value(String placeholder, Path folder) {
        String value = placeholder.equals("dir") ? folder.toString() : values.get(placeholder);
        if (value == null) {
            throw new IllegalArgumentException("{" + placeholder + "} is no placeholder: see --help");
        }
        return value;
    }

    private static String named(String member, String peer, String other) {
        return "member=" + member + ",peer=" + peer + ",other=" + other;
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** The URL by which the cluster knows the peer that the kit plays. */
    String peerUrl() {
        return url(isRelay ? peerFrontend : peerPort);
    }

    private String otherUrl() {
        return url(isRelay ? otherFrontend : otherPort);
    }

    public Ids ids() {
        return ids;
    }

    /** Whether the implementation stands between members, all of which the kit plays. */
    public boolean isRelay() {
        return isRelay;
    }

    /** Whether the implementation has its node in another process, which the kit plays. */
    boolean hasNode() {
        return names("node-url");
    }

    /** Where peers reach the implementation. */
    int port() {
        return port;
    }

    /** Where the node of a sidecar reaches it. */
    int nodePort() {
        return nodePort;
    }

    /** Where the kit plays the peer. */
    int peerPort() {
        return peerPort;
    }

    /** Where the kit plays the other member. */
    int otherPort() {
        return otherPort;
    }

    /** Behind a relay, where the kit plays the member itself. */
    int memberTarget() {
        return memberTarget;
    }

    /** Behind a relay, where the member reaches the peer. */
    int peerFrontend() {
        return peerFrontend;
    }

    private static int freePort() {
        for (int tries = 0; tries < 100; tries++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT);
            if (claim(port)) {
                return port;
            }
        }
        throw new IllegalStateException("no port from " + FIRST_PORT + " to " + LAST_PORT + " is free");
    }

    /**
     * Takes a port for about a minute, so that no other search of any process finds it. A connection that is closed on this side first
     * leaves the port in the state TIME_WAIT. Only a server that sets SO_REUSEADDR can have it then, as those of Java and Go do.
     */
    static boolean claim(int port) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket listener = new ServerSocket()) {
            listener.setReuseAddress(false);
            listener.bind(new InetSocketAddress(loopback, port), 1);
            listener.setReuseAddress(true);
            try (Socket client = new Socket(loopback, port);
                    Socket closedFirst = listener.accept()) {
                return closedFirst.isConnected() && client.isConnected();
            }
        } catch (IOException taken) {
            return false;
        }
    }
}
