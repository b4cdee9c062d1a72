package dev.rafthttp.internal.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.rafthttp.internal.error.PeerException;
import java.io.EOFException;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.channels.AsynchronousCloseException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class FailuresTest {
    static Stream<Arguments> failures() {
        return Stream.of(
                arguments(new EOFException("HttpConnectionOverHTTP@5d2a1f3::EndPoint"), "the connection was closed"),
                arguments(new AsynchronousCloseException(), "the connection was closed"),
                arguments(new EOFException().initCause(new IOException("Broken pipe")), "IOException: Broken pipe"),
                arguments(new CompletionException(new TimeoutException()), "timed out"),
                arguments(
                        new TimeoutException("Idle timeout expired: 4001/4000 ms"),
                        "TimeoutException: Idle timeout expired: 4000 ms"),
                arguments(new UnknownHostException("b: not\nknown"), "UnknownHostException: b: not known"),
                arguments(new NoSuchFileException("/a"), "/a: no such file or directory"),
                arguments(new AccessDeniedException("/a"), "/a: permission denied"),
                arguments(new FileSystemException("/a", null, "Read-only file system"), "/a: Read-only file system"),
                arguments(PeerException.unreachable("peer b is paused"), "peer b is paused"));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void shouldDescribeFailure(Throwable failure, String expected) {
        assertThat(Failures.brief(failure)).isEqualTo(expected);
    }

    @Test
    void shouldIncludeThrowSiteWhenMessageIsNull() {
        assertThat(Failures.brief(new IllegalStateException()))
                .startsWith("unexpected IllegalStateException at ")
                .contains("FailuresTest.java:");
    }
}
