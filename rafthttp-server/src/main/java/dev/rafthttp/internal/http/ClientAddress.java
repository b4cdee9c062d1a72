package dev.rafthttp.internal.http;

/**
 * The source of an unauthenticated connection. Connections with equal sources share one turn and one connection limit.
 *
 * @param text the IP address, or its /64 network if it is an unknown IPv6 address
 * @param isMember whether a member uses this address. That gives priority, but proves nothing about the client
 */
record ClientAddress(String text, boolean isMember) {
    /**
     * The number of connections for which a member's address has priority: two streams, a probe and a snapshot. Others
     * may share that address, for example behind NAT.
     */
    static final int PRIORITY_CONNECTIONS = 4;

    ClientAddress withoutPriority() {
        return new ClientAddress(text, false);
    }

    @Override
    public String toString() {
        return text;
    }
}
