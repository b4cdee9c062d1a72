package dev.rafthttp.internal.peer.context;

import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.AbstractFrameDecoder;
import dev.rafthttp.internal.codec.BlockDecoder;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.GroupDecoder;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.StreamLimits;

/** Creates the encoder or decoder for a new stream. */
public final class StreamCodecs {
    private StreamCodecs() {}

    public static FrameEncoder encoder(
            TransportConfig config, MemberId peer, StreamType type, StreamLimits peerLimits) {
        int maxBytes = Math.min(config.maxMessageBytes(), peerLimits.maxMessageBytes());
        return type == StreamType.MSGAPP
                ? new MsgAppV2Encoder(config.memberId().value(), peer.value(), new FrameLimits(maxBytes))
                : new MessageEncoder();
    }

    public static FrameDecoder decoder(
            TransportConfig config, PeerEvents events, StreamType type, Extensions extensions, int groupSlots) {
        FrameLimits limits = new FrameLimits(config.maxMessageBytes());
        AbstractFrameDecoder messages = type == StreamType.MSGAPP
                ? new MsgAppV2Decoder(config.memberId().value(), events.peer().value(), limits)
                : new MessageDecoder(limits);
        FrameDecoder frames = extensions.hasGroups() ? new GroupDecoder(messages, events.peer(), groupSlots) : messages;
        return extensions.hasBlocks()
                ? new BlockDecoder(
                        frames,
                        extensions.hasChecksums(),
                        extensions.compression().map(config.memory().compressionContexts()::counted),
                        config.memory(),
                        () -> events.stats().checksumMismatch(type.lane()))
                : frames;
    }
}
