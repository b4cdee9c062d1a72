package dev.rafthttp.sidecar;

import dev.rafthttp.MemberId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Maps server IDs, the strings by which hashicorp/raft and openraft identify their nodes, to member IDs. */
public final class ServerIds {
    public static final String OPTION = "--server-id";

    private ServerIds() {}

    /**
     * WIRE: the same rule as {@code MemberID} in {@code clients/go/hashicorpraft}.
     *
     * @throws IllegalArgumentException if the server ID is empty
     */
    public static MemberId memberId(String serverId) {
        if (serverId.isEmpty()) {
            throw new IllegalArgumentException("must not be empty");
        }
        if (serverId.matches("[1-9a-f][0-9a-f]{0,15}")) {
            return MemberId.parse(serverId);
        }
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(serverId.getBytes(StandardCharsets.UTF_8));
            return new MemberId(ByteBuffer.wrap(hash).getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JVM has SHA-256", e);
        }
    }
}
