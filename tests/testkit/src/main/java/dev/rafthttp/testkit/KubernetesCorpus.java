package dev.rafthttp.testkit;

import java.io.InputStream;
import java.util.Objects;

/** A msgappv2 stream captured from an etcd leader under Kubernetes. See the README next to the resource for details. */
public final class KubernetesCorpus {
    public static final int MESSAGES = 20_000;

    /** The uncompressed size of the stream. */
    public static final int BYTES = 30_643_470;

    /** The sender's member ID. */
    public static final long LEADER = 0x510085395f7f2c69L;

    /** The receiver's member ID. */
    public static final long FOLLOWER = 0xe889460f23d3e477L;

    private KubernetesCorpus() {}

    /** Opens the zstd-compressed stream. Wrap it in a {@code ZstdInputStream} to read the frames. */
    public static InputStream openCompressed() {
        return Objects.requireNonNull(KubernetesCorpus.class.getResourceAsStream("k8s-msgapp.bin.zst"));
    }
}
