package dev.rafthttp.cli.options;

import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.LogText;
import java.net.URI;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/** Cluster membership options, compatible with etcd's. */
@Section("Cluster")
public class ClusterOptions {
    public static final String INITIAL_CLUSTER = "--initial-cluster";

    @Option(
            names = INITIAL_CLUSTER,
            paramLabel = "NAME=URL,...",
            description = "Names and advertised peer URLs of all members, as in etcd.")
    public NamedUrls initialCluster = NamedUrls.NONE;

    @Option(
            names = "--initial-cluster-token",
            paramLabel = "TOKEN",
            defaultValue = "etcd-cluster",
            converter = Token.class,
            description = "Cluster token, used with the peer URLs to derive the member and cluster IDs.")
    private String token = "";

    /** Warns of a character that is easily overlooked. It is no error, because a cluster's token cannot change. */
    static final class Token implements ITypeConverter<String> {
        private static final Pattern UNSEEN =
                Pattern.compile(ConfigFile.INVISIBLE + "|" + ConfigFile.TYPOGRAPHIC_QUOTE + "|\\p{Cc}|^ | $");

        @Override
        public String convert(String token) {
            Matcher unseen = UNSEEN.matcher(token);
            if (unseen.find()) {
                LoggerFactory.getLogger(ClusterOptions.class)
                        .warn(
                                "--initial-cluster-token contains {}, which changes the member and cluster IDs;"
                                        + " delete it, unless every member has it",
                                LogText.character(token.codePointAt(unseen.start())));
            }
            return token;
        }
    }

    /** Returns the member IDs by name, derived with etcd's algorithm. */
    public final Map<String, MemberId> derivedIds() {
        Map<String, MemberId> ids = new LinkedHashMap<>();
        Set<URI> seen = new HashSet<>();
        initialCluster.byName().forEach((name, urls) -> {
            for (URI url : urls) {
                if (!seen.add(url)) {
                    throw OptionException.because(INITIAL_CLUSTER, name + "=" + url, "duplicate URL");
                }
            }
            ids.put(name, ClusterIdentity.memberId(urls, token));
        });
        return ids;
    }

    /** Throws {@link OptionException} if the name is not listed in {@code --initial-cluster}. */
    public final void checkName(String option, String name) {
        if (!initialCluster.names().contains(name)) {
            throw OptionException.because(
                    option,
                    name,
                    "unknown member; " + INITIAL_CLUSTER + " lists " + String.join(", ", initialCluster.names()));
        }
    }
}
