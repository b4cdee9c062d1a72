package dev.rafthttp.conformance.member;

import dev.rafthttp.testkit.FreeUrls;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The addresses and IDs of all members, for the placeholders of a command. All addresses are on loopback. The command
 * of a relay contains {@code {targets}}. The member then has a frontend, where the relay listens, and a target, where the
 * suite simulates the member. Immutable.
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
            throw new IllegalArgumentException(
                    "{" + placeholder + "} is not a placeholder: see docs/reference/conformance.md");
        }
        return value;
    }

    private static String named(String member, String peer, String other) {
        return "member=" + member + ",peer=" + peer + ",other=" + other;
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** The URL by which the cluster knows the peer that the suite simulates. */
    String peerUrl() {
        return url(isRelay ? peerFrontend : peerPort);
    }

    private String otherUrl() {
        return url(isRelay ? otherFrontend : otherPort);
    }

    public Ids ids() {
        return ids;
    }

    /** Whether the implementation stands between members, all of which the suite simulates. */
    public boolean isRelay() {
        return isRelay;
    }

    /** Whether the implementation has its node in another process, which the suite simulates. */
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

    /** Where the suite simulates the peer. */
    int peerPort() {
        return peerPort;
    }

    /** Where the suite simulates the other member. */
    int otherPort() {
        return otherPort;
    }

    /** Behind a relay, where the suite simulates the member itself. */
    int memberTarget() {
        return memberTarget;
    }

    /** Behind a relay, where the member reaches the peer. */
    int peerFrontend() {
        return peerFrontend;
    }

    private static int freePort() {
        return FreeUrls.next().getPort();
    }
}
