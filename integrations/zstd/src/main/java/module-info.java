/** Compression of streams and snapshots with zstd. */
module dev.rafthttp.zstd {
    requires transitive dev.rafthttp.core;
    requires com.github.luben.zstd_jni;

    exports dev.rafthttp.zstd;
}
