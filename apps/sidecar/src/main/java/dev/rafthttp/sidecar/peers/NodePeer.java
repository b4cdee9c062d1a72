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
 * A peer, as the options, the file of peers and the API describe it.
 *
 * @param urls the URLs it listens on, which are tried in turn; 1 or more
 * @param dialect the dialect it speaks, which also decides which side dials the streams
 */
public record NodePeer(MemberId id, List<URI> urls, Dialect dialect) {
    /** The dialects' names, for messages. */
    public static final String DIALECTS = "push or etcd";

    /** Copies the URLs. */
    public NodePeer {
        urls = List.copyOf(urls);
    }

    /**
     * Reads a dialect by its label.
     *
     * @throws IllegalArgumentException if there is no such dialect
     */
    public static Dialect dialect(String label) {
        for (Dialect dialect : Dialect.values()) {
            if (dialect.label().equals(label.toLowerCase(Locale.ROOT))) {
                return dialect;
            }
        }
        throw new IllegalArgumentException("there is no dialect \"" + label + "\"");
    }

    /**
     * Reads {@code {"urls": […], "dialect": "push"}}.
     *
     * @param usual the dialect if none is given
     * @throws IllegalArgumentException naming every error, with the value and what is expected
     */
    static NodePeer parse(MemberId id, JsonObject json, Dialect usual) {
        JsonFields fields = new JsonFields(json);
        NodePeer peer = read(id, fields, usual);
        fields.validate();
        return peer;
    }

    /** As {@link #parse}, but leaves the errors in the fields. */
    static NodePeer read(MemberId id, JsonFields fields, Dialect usual) {
        fields.only("id", "urls", "dialect");
        fields.optional("id", "\"" + id + "\", as in the path", checked(text -> text, id.toString()::equals));
        List<URI> urls = fields.list("urls", HttpUrl.PEER_SYNTAX, HttpUrl::parsePeer);
        if (urls.isEmpty() && fields.isValid()) {
            fields.reject("urls", "at least one " + HttpUrl.PEER_SYNTAX);
        }
        return new NodePeer(
                id,
                urls,
                fields.optional("dialect", DIALECTS, NodePeer::dialect).orElse(usual));
    }
}
