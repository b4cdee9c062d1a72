package dev.rafthttp.interop;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;

/** What stands between the members of a cluster, and where the members therefore are. */
interface Topology extends AutoCloseable {
    /** The ways to wire a cluster. */
    enum Form {
        /** Nothing between the members: the reference. */
        DIRECT {
            @Override
            Topology open(String token, Path folder) {
                return new DirectTopology();
            }
        },
        /** The same, with each member on a host of its own. */
        DIRECT_ON_HOSTS {
            @Override
            Topology open(String token, Path folder) {
                Namespaces namespaces = new Namespaces();
                return new DirectTopology() {
                    @Override
                    public MemberUrls place(String name) {
                        Host host = namespaces.host(name);
                        URI peer = URI.create("http://" + host.address() + ":2380");
                        return new MemberUrls(name, host, peer, peer, URI.create("http://" + host.address() + ":2379"));
                    }

                    @Override
                    public void close() {
                        namespaces.close();
                    }
                };
            }
        },
        /** The same, with all members on one host. */
        DIRECT_ON_ONE_HOST {
            @Override
            Topology open(String token, Path folder) {
                Namespaces namespaces = new Namespaces();
                Host host = namespaces.host("all");
                return new DirectTopology() {
                    @Override
                    public MemberUrls place(String name) {
                        int port = 3_000 + name.charAt(0);
                        URI peer = URI.create("http://127.0.0.1:" + port);
                        URI client = URI.create("http://" + host.address() + ":" + (port + 1_000));
                        return new MemberUrls(name, host, peer, peer, client);
                    }

                    @Override
                    public void close() {
                        namespaces.close();
                    }
                };
            }
        },
        /** One relay in front of all members, which only passes on. */
        PLAIN_RELAY {
            @Override
            Topology open(String token, Path folder) {
                return new OneRelayTopology(token, folder, PeerCertificates.NONE);
            }
        },
        /** The same, and the relay checks Raft's safety, as in all forms below. */
        ONE_RELAY {
            @Override
            Topology open(String token, Path folder) {
                return new OneRelayTopology(token, folder, PeerCertificates.NONE, OneRelayTopology.CHECK_SAFETY);
            }
        },
        /** The same, and the relay can make faults. */
        ONE_RELAY_WITH_FAULTS {
            @Override
            Topology open(String token, Path folder) {
                return new OneRelayTopology(
                        token, folder, PeerCertificates.NONE, OneRelayTopology.CHECK_SAFETY, "--enable-faults");
            }
        },
        /** The same as with one relay, with TLS on both sides of the relay. */
        ONE_RELAY_TLS {
            @Override
            Topology open(String token, Path folder) {
                return new OneRelayTopology(token, folder, PeerCertificates.in(folder), OneRelayTopology.CHECK_SAFETY);
            }
        },
        /** A relay beside each member, each pair on a host of its own. */
        RELAY_EACH {
            @Override
            Topology open(String token, Path folder) {
                return new RelayEachTopology(token, folder, PeerCertificates.NONE);
            }
        },
        /** The same with TLS everywhere between the members. */
        RELAY_EACH_TLS {
            @Override
            Topology open(String token, Path folder) {
                return new RelayEachTopology(token, folder, PeerCertificates.in(folder));
            }
        },
        /** The same with compressed uplinks. */
        RELAY_EACH_TLS_ZSTD {
            @Override
            Topology open(String token, Path folder) {
                return new RelayEachTopology(token, folder, PeerCertificates.in(folder), "--peer-compression=zstd");
            }
        },
        /** One relay, which is never told of a change. */
        FOLLOWING_RELAY {
            @Override
            Topology open(String token, Path folder) {
                return new FollowingTopology(token, folder, false, PeerCertificates.NONE);
            }
        },
        /** Such a relay beside each member. */
        FOLLOWING_RELAY_EACH {
            @Override
            Topology open(String token, Path folder) {
                return new FollowingTopology(token, folder, true, PeerCertificates.NONE);
            }
        },
        /** The same with TLS everywhere between the members. */
        FOLLOWING_RELAY_EACH_TLS {
            @Override
            Topology open(String token, Path folder) {
                return new FollowingTopology(token, folder, true, PeerCertificates.in(folder));
            }
        };

        /** @param token the cluster's, of which the member IDs are made */
        abstract Topology open(String token, Path folder);
    }

    /** Says where a new member shall be; nothing is started yet. */
    MemberUrls place(String name);

    /** The options that a member needs for its peers, besides their URLs. */
    default List<String> options(MemberUrls member) {
        return List.of();
    }

    /** Those of members and relays. */
    default PeerCertificates certificates() {
        return PeerCertificates.NONE;
    }

    /** Another frontend for a member. */
    MemberUrls move(MemberUrls member);

    /** Starts what stands between these, the members a cluster begins with. */
    void start(List<MemberUrls> members);

    /** Lets a member in that the running cluster has added. */
    void add(MemberUrls member, String id, String clusterId);

    /** Moves a member's frontend to where {@code member} says. */
    void update(MemberUrls member, String id);

    /** Shuts a member out that the running cluster has removed. */
    void remove(MemberUrls member, String id);

    /** The relays, none if the members are wired directly. */
    List<Relay> relays();

    @Override
    void close();
}
