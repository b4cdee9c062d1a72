package dev.rafthttp.conformance.member;

import dev.rafthttp.testkit.FreeUrls;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Supplies the member IDs and loopback addresses for the placeholders in a command line. Immutable.
 *
 * <p>A command that contains {@code {targets}} starts a relay. Each member then has two addresses: a frontend, where
 * the relay listens, and a target, where the suite simulates the member.
 */
public final class Fixture {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([a-z-]+)}");
    private static final String TOKEN = "conformance";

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
     * Allocates free ports for all members.
     *
     * @param template a command line with placeholders
     * @throws IllegalArgumentException if a placeholder is unknown
     */
    public Fixture(List<String> template) {
        this.template = List.copyOf(template);
        this.isRelay = usesPlaceholder("targets");
        this.ids = usesPlaceholder("member") ? Ids.CAPTURED : Ids.derived(TOKEN, url(port), peerUrl(), otherUrl());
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
        // Fail fast on unknown placeholders.
        command(Path.of("."));
    }

    private boolean usesPlaceholder(String placeholder) {
        return template.stream().anyMatch(word -> word.contains("{" + placeholder + "}"));
    }

    /**
     * Returns the command line with all placeholders resolved.
     *
     * @param directory an empty data directory
     */
    List<String> command(Path directory) {
        return template.stream()
                .map(word -> PLACEHOLDER
                        .matcher(word)
                        .replaceAll(found -> Matcher.quoteReplacement(value(found.group(1), directory))))
                .toList();
    }

    private String value(String placeholder, Path directory) {
        String value = placeholder.equals("dir") ? directory.toString() : values.get(placeholder);
        if (value == null) {
            throw new IllegalArgumentException(
                    "unknown placeholder {" + placeholder + "}; see docs/reference/protocol.md");
        }
        return value;
    }

    private static String named(String member, String peer, String other) {
        return "member=" + member + ",peer=" + peer + ",other=" + other;
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** Returns the advertised URL of the simulated peer. */
    String peerUrl() {
        return url(isRelay ? peerFrontend : peerPort);
    }

    private String otherUrl() {
        return url(isRelay ? otherFrontend : otherPort);
    }

    public Ids ids() {
        return ids;
    }

    /** Returns whether the implementation is a relay, in which case the suite simulates all members. */
    public boolean isRelay() {
        return isRelay;
    }

    /** Returns whether the implementation is a sidecar, in which case the suite simulates its node. */
    boolean hasNode() {
        return usesPlaceholder("node-url");
    }

    /** Returns the port on which the implementation listens for peers. */
    int port() {
        return port;
    }

    /** Returns the port of the sidecar's node API. */
    int nodePort() {
        return nodePort;
    }

    /** Returns the port of the simulated peer. */
    int peerPort() {
        return peerPort;
    }

    /** Returns the port of the simulated third member. */
    int otherPort() {
        return otherPort;
    }

    /** Returns the port of the simulated member behind a relay. */
    int memberTarget() {
        return memberTarget;
    }

    /** Returns the relay port to which the member connects in order to reach the peer. */
    int peerFrontend() {
        return peerFrontend;
    }

    private static int freePort() {
        return FreeUrls.next().getPort();
    }
}
