package dev.rafthttp.testkit;

import java.io.InputStream;
import java.util.Objects;

/** The msgappv2 stream that an etcd leader wrote under Kubernetes. The README beside the resource says how it was made. */
public final class KubernetesCorpus {
    public static final int MESSAGES = 20_000;

    /** The size of the stream. */
    public static final int BYTES = 30_643_470;

    /** The member that wrote it. */
    public static final long LEADER = 0x510085395f7f2c69L;

    /** The member that read it. */
    public static final long FOLLOWER = 0xe889460f23d3e477L;

    private KubernetesCorpus() {}

    /** The stream, compressed with zstd: {@code new ZstdInputStream(KubernetesCorpus.openCompressed())} reads it. */
    public static InputStream openCompressed() {
        return Objects.requireNonNull(KubernetesCorpus.class.getResourceAsStream("k8s-msgapp.bin.zst"));
    }
}
