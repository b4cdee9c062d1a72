package dev.rafthttp.interop;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;

/** Assigns URLs to the members of a cluster and manages the relays between them. */
interface Topology extends AutoCloseable {
    /** The available topologies. */
    enum Form {
        /** Direct connections between members. This is the baseline for the other topologies. */
        DIRECT {
            @Override
            Topology open(String token, Path directory) {
                return new DirectTopology();
            }
        },
        /** Direct connections, with each member in its own network namespace. */
        DIRECT_ON_HOSTS {
            @Override
            Topology open(String token, Path directory) {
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
        /** Direct connections, with all members in one network namespace. */
        DIRECT_ON_ONE_HOST {
            @Override
            Topology open(String token, Path directory) {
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
        /** A single relay that only forwards messages. */
        PLAIN_RELAY {
            @Override
            Topology open(String token, Path directory) {
                return new OneRelayTopology(token, directory, PeerCertificates.NONE);
            }
        },
        /** A single relay that also checks Raft safety. */
        ONE_RELAY {
            @Override
            Topology open(String token, Path directory) {
                return new OneRelayTopology(token, directory, PeerCertificates.NONE, OneRelayTopology.CHECK_SAFETY);
            }
        },
        /** Like {@link #ONE_RELAY}, with fault injection enabled. */
        ONE_RELAY_WITH_FAULTS {
            @Override
            Topology open(String token, Path directory) {
                return new OneRelayTopology(
                        token, directory, PeerCertificates.NONE, OneRelayTopology.CHECK_SAFETY, "--enable-faults");
            }
        },
        /** Like {@link #ONE_RELAY}, with TLS on both sides of the relay. */
        ONE_RELAY_TLS {
            @Override
            Topology open(String token, Path directory) {
                return new OneRelayTopology(
                        token, directory, PeerCertificates.in(directory), OneRelayTopology.CHECK_SAFETY);
            }
        },
        /** One relay per member. Each member shares a private network namespace with its relay. */
        RELAY_EACH {
            @Override
            Topology open(String token, Path directory) {
                return new RelayEachTopology(token, directory, PeerCertificates.NONE);
            }
        },
        /** One relay per member, with TLS on every hop. */
        RELAY_EACH_TLS {
            @Override
            Topology open(String token, Path directory) {
                return new RelayEachTopology(token, directory, PeerCertificates.in(directory));
            }
        },
        /** Like {@link #RELAY_EACH_TLS}, with compressed uplinks. */
        RELAY_EACH_TLS_ZSTD {
            @Override
            Topology open(String token, Path directory) {
                return new RelayEachTopology(
                        token, directory, PeerCertificates.in(directory), "--peer-compression=zstd");
            }
        },
        /** A single relay that discovers membership changes automatically. */
        FOLLOWING_RELAY {
            @Override
            Topology open(String token, Path directory) {
                return new FollowingTopology(token, directory, false, PeerCertificates.NONE);
            }
        },
        /** Like {@link #FOLLOWING_RELAY}, with TLS on both sides of the relay. */
        FOLLOWING_RELAY_TLS {
            @Override
            Topology open(String token, Path directory) {
                return new FollowingTopology(token, directory, false, PeerCertificates.in(directory));
            }
        },
        /** One relay per member, each discovering membership changes automatically. */
        FOLLOWING_RELAY_EACH {
            @Override
            Topology open(String token, Path directory) {
                return new FollowingTopology(token, directory, true, PeerCertificates.NONE);
            }
        },
        /** One relay per member, with automatic membership discovery and TLS on every hop. */
        FOLLOWING_RELAY_EACH_TLS {
            @Override
            Topology open(String token, Path directory) {
                return new FollowingTopology(token, directory, true, PeerCertificates.in(directory));
            }
        };

        /**
         * Creates the topology.
         *
         * @param token the initial cluster token, from which member IDs are derived
         */
        abstract Topology open(String token, Path directory);
    }

    /** Allocates a host and URLs for a new member without starting any process. */
    MemberUrls place(String name);

    /** Returns additional peer flags for a member, such as TLS flags. */
    default List<String> options(MemberUrls member) {
        return List.of();
    }

    /** Returns the certificates of the members and relays. */
    default PeerCertificates certificates() {
        return PeerCertificates.NONE;
    }

    /** Allocates a new frontend URL for a member. */
    MemberUrls move(MemberUrls member);

    /** Starts the relays for the initial members. */
    void start(List<MemberUrls> members);

    /** Adds a route to a member that was added to the running cluster. */
    void add(MemberUrls member, String id, String clusterId);

    /** Updates the relays with a member's new frontend URL. */
    void update(MemberUrls member, String id);

    /** Removes the route to a member that was removed from the running cluster. */
    void remove(MemberUrls member, String id);

    /** Returns the relays, or an empty list in a direct topology. */
    List<Relay> relays();

    @Override
    void close();
}
