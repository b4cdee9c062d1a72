package dev.rafthttp.kvstore.node;

import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.kv.RaftGroup;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * The validated options of {@code kvstore node}.
 *
 * @param name the member's name
 * @param member the member's ID
 * @param group all members
 * @param sidecar the sidecar URL, {@code http(s)://HOST:PORT} or {@code unix:/PATH}
 * @param tokenFile the sidecar's token file, if it requires a token
 * @param trustedCaFile the CA file for verifying the sidecar's certificate; empty to use the JVM's trust store
 * @param dataDir the data directory
 * @param listenKv the URL to listen on for client requests
 * @param kvUrls the client URL of each member
 */
record NodeOptions(
        String name,
        MemberId member,
        RaftGroup group,
        URI sidecar,
        Optional<Path> tokenFile,
        Optional<Path> trustedCaFile,
        Path dataDir,
        URI listenKv,
        Map<MemberId, URI> kvUrls) {

    NodeOptions {
        kvUrls = Map.copyOf(kvUrls);
    }
}
