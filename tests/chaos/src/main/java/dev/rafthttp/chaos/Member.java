package dev.rafthttp.chaos;

/**
 * One member of a cluster: its two containers, and a client of its store.
 *
 * @param name the member's name in the compose file
 * @param node the container that has the data: a key-value node, or etcd
 * @param sidecar the container through which it reaches the others: a sidecar, or a relay
 * @param peerHost the host name in its peer URL
 * @param store the client of its store
 */
record Member(String name, String node, String sidecar, String peerHost, Store store) {

    @Override
    public String toString() {
        return name;
    }
}
