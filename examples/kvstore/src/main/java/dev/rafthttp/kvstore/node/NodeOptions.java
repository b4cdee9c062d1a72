package dev.rafthttp.kvstore.node;

import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.kv.RaftGroup;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * The checked options of {@code kvstore node}.
 *
 * @param name the member's name
 * @param member the member's ID
 * @param group all members
 * @param sidecar the URL of the member's sidecar, {@code http(s)://HOST:PORT} or {@code unix:/PATH}
 * @param tokenFile the file with the token that the sidecar requires; empty if it needs none
 * @param trustedCaFile the CA that must have issued the sidecar's certificate; empty for the CAs that the JVM trusts
 * @param dataDir the directory of the member's disk
 * @param listenKv the URL at which to serve the member's keys
 * @param kvUrls the URLs at which clients reach the keys of each member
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
