package dev.rafthttp.kvstore.node;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Folders;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.MemberOptions;
import dev.rafthttp.cli.options.NamedValues;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.kvstore.kv.RaftGroup;
import dev.rafthttp.sidecarclient.protocol.SidecarAddress;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Checks all options of {@code rafthttp node}, and reports all errors together. Used once. */
final class NodeChecks {
    private final NodeFlags flags;
    private final ValidationErrors errors;
    private final LogNames names;

    /** @param names receives the names that the options give to members */
    NodeChecks(NodeFlags flags, ValidationErrors errors, LogNames names) {
        this.flags = flags;
        this.errors = errors;
        this.names = names;
    }

    /** @throws dev.rafthttp.admin.config.ValidationException if there is any error */
    NodeOptions conclude() {
        MemberOptions.Cluster cluster = flags.member.check("", errors);
        Map<MemberId, URI> kvUrls = kvUrls(cluster);
        Optional<URI> sidecar = Values.parse(
                NodeFlags.NODE,
                flags.sidecar,
                NodeChecks::sidecar,
                HttpUrl.EXPECTED_OF_PEER + " or " + SidecarAddress.EXPECTED_UNIX,
                errors);
        Optional<TokenFile> token = Values.token(NodeFlags.TOKEN_FILE, flags.tokenFile, errors);
        Optional<TrustedCa> trusted = Values.trustedCa(NodeFlags.TRUSTED_CA_FILE, flags.trustedCaFile, errors);
        Optional<URI> listenKv = Values.url(NodeFlags.LISTEN_KV, flags.listenKv, errors);
        Optional<Path> dataDir = Values.path(NodeFlags.DATA_DIR, flags.dataDir, "a directory", errors);
        errors.throwIfAny();
        cluster.ids().forEach((name, id) -> names.put(id, name));
        MemberId self = Objects.requireNonNull(cluster.self());
        return new NodeOptions(
                String.valueOf(flags.member.name),
                self,
                RaftGroup.of(cluster.id(), cluster.ids().values()),
                sidecar.orElseThrow(),
                token,
                trusted,
                dataDir.orElseGet(() -> Folders.usual(self, "data")),
                listenKv.orElseThrow(),
                kvUrls);
    }

    /** The URL of each member. Members whose options are wrong may be missing. */
    private Map<MemberId, URI> kvUrls(MemberOptions.Cluster cluster) {
        Set<String> names = flags.member.names();
        Set<String> given = NamedValues.names(flags.kvUrls);
        Map<MemberId, URI> kvUrls = new LinkedHashMap<>();
        NamedValues.singlePeerUrls(NodeFlags.KV_URLS, flags.kvUrls, errors).forEach((name, url) -> {
            MemberId member = cluster.ids().get(name);
            if (member != null) {
                kvUrls.put(member, url);
            }
        });
        for (String name : names) {
            if (!given.contains(name)) {
                errors.missing(NodeFlags.KV_URLS + " of " + name, name + "=" + HttpUrl.EXPECTED_OF_PEER);
            }
        }
        for (String name : given) {
            if (!names.isEmpty() && !names.contains(name)) {
                errors.add(NodeFlags.KV_URLS, name, "names in " + MemberOptions.INITIAL_CLUSTER);
            }
        }
        return kvUrls;
    }

    private static URI sidecar(String text) {
        return text.startsWith(SidecarAddress.UNIX + ":") ? SidecarAddress.unix(text) : HttpUrl.parsePeer(text);
    }
}
