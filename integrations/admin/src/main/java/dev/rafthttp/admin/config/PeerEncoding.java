package dev.rafthttp.admin.config;

import dev.rafthttp.Checksums;
import dev.rafthttp.spi.Compression;
import java.util.Optional;

/**
 * The checksum and compression settings that a process offers to its peers.
 *
 * @param compression the codec shared by all transports in the process, or empty to disable compression
 */
public record PeerEncoding(Checksums checksums, Optional<Compression> compression) {
    public static final PeerEncoding DEFAULT = new PeerEncoding(Checksums.AUTO, Optional.empty());
}
