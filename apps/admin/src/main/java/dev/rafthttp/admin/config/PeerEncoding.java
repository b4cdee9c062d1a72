package dev.rafthttp.admin.config;

import dev.rafthttp.Checksums;
import dev.rafthttp.spi.Compression;
import java.util.Optional;

/**
 * The checksums and the compression that a process offers to its peers.
 *
 * @param compression shared by all transports of the process; empty: none
 */
public record PeerEncoding(Checksums checksums, Optional<Compression> compression) {
    public static final PeerEncoding DEFAULT = new PeerEncoding(Checksums.AUTO, Optional.empty());
}
