package dev.rafthttp.chaos;

/**
 * One member of a cluster: its two containers, and a client of its store.
 *
 * @param name the member's name in the compose file
 * @param node the container that has the data: a key-value node, or etcd
 * @param sidecar the container through which it reaches the others: a sidecar, or a relay
 * @param sidecarService the host name of that container for the others
 * @param store the client of its store
 */
record Member(String name, String node, String sidecar, String sidecarService, Store store) {

    @Override
    public String toString() {
        return name;
    }
}
