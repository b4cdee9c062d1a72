package dev.rafthttp.transport;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.eventloop.EventLoop;
import dev.rafthttp.internal.relay.StreamCoupler;
import dev.rafthttp.internal.server.BuilderInternals;

/** Extends the builder with internal settings. */
final class InternalBuilder extends JettyRaftTransport.Builder implements BuilderInternals {
    InternalBuilder(MemberId member, ClusterId cluster) {
        super(member, cluster);
    }

    @Override
    public void coupler(StreamCoupler coupler) {
        this.coupler = coupler;
    }

    @Override
    public void eventLoop(EventLoop loop) {
        eventLoop = loop;
    }

    @Override
    public int messageLimit() {
        return super.messageLimit();
    }
}
