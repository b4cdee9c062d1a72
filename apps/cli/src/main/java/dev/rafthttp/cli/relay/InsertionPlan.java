package dev.rafthttp.cli.relay;

import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.discovery.MemberList;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The commands that insert relays into a running cluster, one member at a time. If all members share a host, a single
 * relay takes over their peer URLs. Otherwise, each member is assigned a local relay and a new loopback peer URL.
 * Immutable.
 */
final class InsertionPlan {
    private static final String LOOPBACK = "127.0.0.1";
    private static final String HEALTH = "until etcdctl endpoint health --cluster; do sleep 1; done";

    private final MemberList cluster;
    private final Ports ports;
    private final List<ListedMember> members;
    private final boolean isOnOneHost;
    private final String scheme;

    /**
     * @param offset the difference between a member's target port and its peer URL port
     * @param firstFrontend the port of the first new peer URL; used only with multiple hosts
     * @param uplink the port for relay-to-relay traffic; used only with multiple hosts
     */
    record Ports(int offset, int firstFrontend, int uplink) {}

    /** @throws IllegalArgumentException if the cluster layout is unsupported or the ports conflict */
    InsertionPlan(MemberList cluster, Ports ports) {
        this.cluster = cluster;
        this.ports = ports;
        cluster.members().forEach(InsertionPlan::checkStarted);
        members = cluster.members().stream()
                .sorted(Comparator.comparing(InsertionPlan::name))
                .toList();
        Set<String> schemes = distinct(member -> peerUrl(member).getScheme());
        if (schemes.size() != 1) {
            throw new IllegalArgumentException(
                    members.isEmpty() ? "member list is empty" : "peer URLs mix http and https");
        }
        scheme = schemes.iterator().next();
        if (distinct(InsertionPlan::name).size() < members.size()) {
            throw new IllegalArgumentException("member names are not unique");
        }
        int hosts = distinct(InsertionPlan::host).size();
        isOnOneHost = hosts == 1;
        if (!isOnOneHost && hosts < members.size()) {
            throw new IllegalArgumentException("unsupported topology: " + members.size() + " members are on " + hosts
                    + " hosts; either all members must share one host, or each must run on a separate host");
        }
        checkPorts();
    }

    private static void checkStarted(ListedMember member) {
        if (member.name().isEmpty() || member.peerUrls().size() != 1) {
            throw new IllegalArgumentException("member " + member.id() + " has "
                    + (member.name().isEmpty()
                            ? "no valid name; it may not have started yet"
                            : member.peerUrls().size() + " http(s) peer URLs; exactly one is required"));
        }
    }

    /** Checks that the listeners on each host use distinct ports at every step of the migration. */
    private void checkPorts() {
        for (ListedMember local : members) {
            List<Integer> used = new ArrayList<>();
            for (ListedMember member : members) {
                used.add(port(frontend(member)));
                if (isOnOneHost || member.equals(local)) {
                    used.add(port(target(member)));
                }
            }
            if (!isOnOneHost) {
                used.addAll(List.of(port(peerUrl(local)), ports.uplink()));
            }
            if (Set.copyOf(used).size() < used.size()) {
                throw new IllegalArgumentException("port conflict for member " + name(local) + ": ports " + used
                        + " must be unique on its host; change the port options");
            }
        }
    }

    private Set<String> distinct(Function<ListedMember, String> value) {
        return members.stream().map(value).collect(Collectors.toSet());
    }

    /** Returns the plan as shell commands and comments. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("# Cluster " + cluster.cluster() + ": "
                + (isOnOneHost ? "one relay in front of all members." : "one relay on each member's host."));
        lines.add("# Replace OPTIONS with the member's other etcd options.");
        if (scheme.equals("https")) {
            lines.add("# Each relay certificate must be valid for its host"
                    + (isOnOneHost ? "." : " and " + LOOPBACK + "."));
            if (!isOnOneHost) {
                lines.add("# Before step 2, member certificates must also be valid for " + LOOPBACK + ".");
            }
        }
        lines.add("");
        lines.add("# 1. Start the " + (isOnOneHost ? "relay" : "relays")
                + ". Until step 2, each member is reported as unrouted.");
        if (isOnOneHost) {
            lines.add(relay(List.of(targets(members))));
        } else {
            members.forEach(member -> lines.addAll(List.of(onHost(member), relayBeside(member))));
        }
        lines.add("");
        lines.add("# 2. Move the members behind " + (isOnOneHost ? "the relay" : "the relays") + ", one at a time.");
        for (ListedMember member : members) {
            if (!isOnOneHost) {
                lines.add("etcdctl member update " + member.id() + " --peer-urls=" + frontend(member));
            }
            lines.add("# Restart " + name(member) + (isOnOneHost ? ":" : " on " + host(member) + ":"));
            lines.add("etcd OPTIONS --listen-peer-urls " + target(member));
            lines.add(HEALTH);
        }
        lines.add("");
        lines.add("# 3. Check the result" + (isOnOneHost ? "." : " on each host."));
        lines.add("rafthttp status");
        return lines;
    }

    private static String onHost(ListedMember member) {
        return "# On " + host(member) + ":";
    }

    private String relayBeside(ListedMember member) {
        String others = members.stream()
                .filter(other -> !other.equals(member))
                .map(other -> name(other) + "=" + uplink(other))
                .collect(Collectors.joining(","));
        return relay(List.of(
                RelayArguments.LOCAL + " " + name(member) + " " + RelayArguments.LISTEN_UPLINK + " " + uplink(member),
                RelayArguments.UPLINKS + " " + others,
                targets(List.of(member))));
    }

    private String relay(List<String> options) {
        List<String> all = new ArrayList<>(options);
        all.add(RelayArguments.TARGET_PORT_OFFSET + " " + ports.offset());
        if (scheme.equals("https")) {
            all.add("--peer-cert-file FILE --peer-key-file FILE --peer-trusted-ca-file FILE --peer-client-cert-auth");
        }
        return "rafthttp relay " + String.join(" \\\n    ", all);
    }

    /**
     * Returns the targets option. It lists both the old and the new URL of each member, so that the relay can reach the
     * member before and after the member restarts.
     */
    private String targets(List<ListedMember> direct) {
        return RelayArguments.TARGETS + " "
                + direct.stream()
                        .map(member -> name(member) + "=" + target(member) + "," + name(member) + "=" + peerUrl(member))
                        .collect(Collectors.joining(","));
    }

    private URI frontend(ListedMember member) {
        return isOnOneHost ? peerUrl(member) : url(LOOPBACK, ports.firstFrontend() + members.indexOf(member));
    }

    private URI target(ListedMember member) {
        URI frontend = frontend(member);
        return url(UrlHost.of(frontend).name(), port(frontend) + ports.offset());
    }

    private URI uplink(ListedMember member) {
        return url(host(member), ports.uplink());
    }

    private URI url(String host, int port) {
        if (port < 1 || port > DiscoveryOptions.MAX_PORT) {
            throw new IllegalArgumentException(
                    "computed port " + port + " is outside the range 1 to " + DiscoveryOptions.MAX_PORT);
        }
        return URI.create(scheme + "://" + host + ":" + port);
    }

    private static String name(ListedMember member) {
        return member.name().orElseThrow();
    }

    private static URI peerUrl(ListedMember member) {
        return member.peerUrls().get(0);
    }

    private static String host(ListedMember member) {
        return UrlHost.of(peerUrl(member)).name();
    }

    private static int port(URI url) {
        return UrlHost.of(url).port();
    }
}
