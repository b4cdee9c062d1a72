package dev.rafthttp.sidecar.peers;

import static dev.rafthttp.admin.json.JsonFields.checked;

import com.google.gson.JsonObject;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.json.JsonFields;
import java.net.URI;
import java.util.List;
import java.util.Locale;

/**
 * A peer's configuration, as used in the options, the peers file and the API.
 *
 * @param urls the peer's URLs, which are tried in order; not empty
 * @param dialect the peer's dialect, which also determines which side dials the streams
 */
public record NodePeer(MemberId id, List<URI> urls, Dialect dialect) {
    /** The dialect names, for error messages. */
    public static final String DIALECTS = "push or etcd";

    public NodePeer {
        urls = List.copyOf(urls);
    }

    /**
     * Parses a dialect label.
     *
     * @throws IllegalArgumentException if the label is unknown
     */
    public static Dialect dialect(String label) {
        for (Dialect dialect : Dialect.values()) {
            if (dialect.label().equals(label.toLowerCase(Locale.ROOT))) {
                return dialect;
            }
        }
        throw new IllegalArgumentException("unknown dialect \"" + label + "\"");
    }

    /**
     * Parses {@code {"urls": […], "dialect": "push"}}.
     *
     * @param defaultDialect the dialect to use if none is specified
     * @throws IllegalArgumentException if any field is invalid; the message lists all errors
     */
    static NodePeer parse(MemberId id, JsonObject json, Dialect defaultDialect) {
        JsonFields fields = new JsonFields(json);
        NodePeer peer = read(id, fields, defaultDialect);
        fields.validate();
        return peer;
    }

    /**
     * Parses a peer in the same format as {@link #parse}, but collects errors in {@code fields} instead of throwing.
     */
    static NodePeer read(MemberId id, JsonFields fields, Dialect defaultDialect) {
        fields.only("id", "urls", "dialect");
        fields.optional("id", "\"" + id + "\" to match the path", checked(text -> text, id.toString()::equals));
        List<URI> urls = fields.list("urls", HttpUrl.PEER_SYNTAX, HttpUrl::parsePeer);
        if (urls.isEmpty() && fields.isValid()) {
            fields.reject("urls", "at least one " + HttpUrl.PEER_SYNTAX);
        }
        return new NodePeer(
                id,
                urls,
                fields.optional("dialect", DIALECTS, NodePeer::dialect).orElse(defaultDialect));
    }
}
