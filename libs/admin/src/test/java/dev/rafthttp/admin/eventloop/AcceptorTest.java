package dev.rafthttp.admin.eventloop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.util.thread.Scheduler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AcceptorTest {
    private final List<Timer> timers = new ArrayList<>();
    private final Scheduler scheduler = new ScheduledExecutorScheduler() {
        @Override
        public Scheduler.Task schedule(Runnable task, long delay, TimeUnit unit) {
            timers.add(new Timer(task, Duration.ofNanos(unit.toNanos(delay))));
            return () -> false;
        }
    };
    private Selector selector;
    private ServerSocketChannel listener;
    private SocketChannel pending;

    private record Timer(Runnable task, Duration delay) {}

    @BeforeEach
    void failAnAccept() throws IOException {
        selector = Selector.open();
        listener = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        listener.configureBlocking(false);
        Acceptor acceptor = new Acceptor(listener, scheduler, () -> {
            throw new IOException("Too many open files");
        });
        acceptor.update(selector);
        pending = SocketChannel.open(listener.getLocalAddress());
        selector.select(key -> acceptor.onSelected());
    }

    @AfterEach
    void close() throws IOException {
        pending.close();
        listener.close();
        selector.close();
    }

    @Test
    void shouldPauseForOneSecondAfterFailedAccept() throws IOException {
        assertThat(selector.selectNow()).isZero();
        assertThat(timers).extracting(Timer::delay).containsExactly(Duration.ofSeconds(1));

        timers.get(0).task().run();

        assertThat(selector.selectNow()).isOne();
    }

    @Test
    void shouldNotResumeWhenUnboundDuringPause() throws IOException {
        listener.close();

        assertThatNoException().isThrownBy(timers.get(0).task()::run);
    }
}
