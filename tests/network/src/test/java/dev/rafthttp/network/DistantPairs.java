package dev.rafthttp.network;

import dev.rafthttp.Dialect;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Seed;
import dev.rafthttp.testkit.WanLink;
import dev.rafthttp.testkit.WanLink.End;
import dev.rafthttp.testkit.WanLink.Profile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** One pair of members per dialect, at opposite ends of a shared {@link WanLink}. */
final class DistantPairs implements AutoCloseable {
    final Profile profile;
    final WanLink link;
    final Pair push;
    final Pair etcd;

    private final int pushPort = FreeUrls.next().getPort();
    private final int etcdPort = FreeUrls.next().getPort();

    DistantPairs(Profile profile, Path directory) throws IOException {
        this.profile = profile;
        long seed = Seed.or(38);
        link = new WanLink(profile, seed, directory);
        push = new Pair(Dialect.PUSH, link.listenUrl(End.NEAR, pushPort), link.listenUrl(End.FAR, pushPort), directory);
        etcd = new Pair(Dialect.ETCD, link.listenUrl(End.NEAR, etcdPort), link.listenUrl(End.FAR, etcdPort), directory);
        System.out.println(profile + ": push " + push + ", etcd " + etcd + ", " + Seed.howToRepeat(seed));
    }

    void connect() {
        push.connect(link.dialUrl(End.NEAR, pushPort), link.dialUrl(End.FAR, pushPort));
        etcd.connect(link.dialUrl(End.NEAR, etcdPort), link.dialUrl(End.FAR, etcdPort));
    }

    List<Pair> pairs() {
        return List.of(push, etcd);
    }

    @Override
    public void close() {
        link.resume();
        push.close();
        etcd.close();
        link.close();
    }

    @Override
    public String toString() {
        return profile.toString();
    }
}
