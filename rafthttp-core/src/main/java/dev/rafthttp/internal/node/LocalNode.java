package dev.rafthttp.internal.node;

import dev.rafthttp.internal.protocol.Incarnation;
import org.jspecify.annotations.Nullable;

/** Tracks the Raft node that is attached to a transport, and the transport's {@link Incarnation}. Thread-safe. */
public final class LocalNode {
    private final boolean isSeparate;
    private volatile Attachment current;

    /**
     * The node that was attached, if any, when a stream, post or upload began. An attachment never refers to another
     * node, and {@code Inbox} reaches Raft only through an attachment, so no message is delivered to a later node.
     */
    public static final class Attachment {
        private final Incarnation incarnation;
        private volatile @Nullable RaftNode node;

        private Attachment(Incarnation incarnation, @Nullable RaftNode node) {
            this.incarnation = incarnation;
            this.node = node;
        }

        public Incarnation incarnation() {
            return incarnation;
        }

        /** Returns whether messages can still be delivered. Once false, the result never changes. */
        public boolean isAttached() {
            return node != null;
        }

        /** Returns whether a node is attached that cannot read a message's {@code snapshot.data} from a file. */
        public boolean declinesInlineSnapshots() {
            RaftNode attached = node;
            return attached != null && !attached.acceptsInline();
        }

        public @Nullable RaftNode node() {
            return node;
        }
    }

    /** @param node the node that is attached at first, or null for none */
    public LocalNode(String process, @Nullable RaftNode node) {
        isSeparate = node == null;
        current = new Attachment(new Incarnation(process, 0), node);
    }

    /** Returns whether the node attaches from another process, as it does to a sidecar. */
    public boolean isSeparate() {
        return isSeparate;
    }

    /** Returns the attachment of a stream, post or upload that begins now. */
    public Attachment attachment() {
        return current;
    }

    public Incarnation incarnation() {
        return current.incarnation;
    }

    /**
     * Detaches the current node, if there is one. The incarnation changes at that point, so that peers learn the next
     * one from their rejected requests, and lose no post once the next node has attached.
     *
     * @param next the node to attach, or null for none
     */
    public synchronized void replace(@Nullable RaftNode next) {
        Attachment old = current;
        long detached = old.incarnation.node() + (old.isAttached() ? 1 : 0);
        old.node = null;
        current = new Attachment(new Incarnation(old.incarnation.process(), detached), next);
    }
}
