package dev.rafthttp.chaos;

/**
 * A cluster member, consisting of two containers and a store client.
 *
 * @param name the member name in the compose file
 * @param node the container ID of the key-value node or etcd
 * @param sidecar the container ID of the sidecar or relay
 * @param peerHost the host name in the peer URL
 * @param store the store client
 */
record Member(String name, String node, String sidecar, String peerHost, Store store) {

    @Override
    public String toString() {
        return name;
    }
}
