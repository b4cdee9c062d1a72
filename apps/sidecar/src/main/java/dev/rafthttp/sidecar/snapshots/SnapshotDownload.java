package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.admin.http.Json;
import dev.rafthttp.sidecar.messages.FrameBatch;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.ByteRange;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * Serves snapshot data, or a single range of it, for a {@code GET} or {@code HEAD}. The length, {@code ETag} and
 * content always describe the same file, even if it is deleted or replaced concurrently. Jetty's {@code
 * ResourceService} does not guarantee this, and ignores {@code If-Range}.
 */
final class SnapshotDownload {
    /** The largest buffer size that Jetty pools. */
    private static final int BUFFER_BYTES = 64 << 10;

    private final FileChannel file;
    private final Version version;

    private record Version(@Nullable Object fileKey, FileTime modified, long size) {
        static Version of(Path path) throws IOException {
            BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
            return new Version(attributes.fileKey(), attributes.lastModifiedTime(), attributes.size());
        }

        String etag() {
            return "\"%x-%x-%x\"".formatted(modified.to(TimeUnit.NANOSECONDS), size, Objects.hashCode(fileKey));
        }
    }

    private SnapshotDownload(FileChannel file, Version version) {
        this.file = file;
        this.version = version;
    }

    /** @throws java.nio.file.NoSuchFileException if there is no such file */
    static SnapshotDownload open(Path path) throws IOException {
        while (true) {
            Version before = Version.of(path);
            FileChannel file = FileChannel.open(path);
            try {
                // If the file's version did not change while it was being opened, the channel refers to that version.
                // This holds because a replaced file is never restored.
                if (before.equals(Version.of(path))) {
                    return new SnapshotDownload(file, before);
                }
            } catch (IOException e) {
                file.close();
                throw e;
            }
            file.close();
        }
    }

    /** Writes the response and closes the file. */
    void respond(Request request, Response response, Callback callback) {
        Callback closing = Callback.from(callback, () -> IO.close(file));
        try {
            write(request, response, closing);
        } catch (IOException | RuntimeException e) {
            closing.failed(e);
        }
    }

    private void write(Request request, Response response, Callback callback) throws IOException {
        HttpFields.Mutable headers = response.getHeaders();
        long first = 0;
        long length = version.size;
        Optional<String> requested = rangeOf(request);
        if (requested.isPresent()) {
            List<ByteRange> satisfiable = ByteRange.parse(List.of(requested.get()), version.size);
            if (satisfiable.isEmpty()) {
                headers.put(HttpHeader.CONTENT_RANGE, ByteRange.toNonSatisfiableHeaderValue(version.size));
                Json.error(
                        response,
                        callback,
                        HttpStatus.RANGE_NOT_SATISFIABLE_416,
                        "range " + requested.get() + " is not satisfiable: the snapshot data size is " + version.size
                                + " bytes");
                return;
            }
            ByteRange range = satisfiable.get(0);
            response.setStatus(HttpStatus.PARTIAL_CONTENT_206);
            headers.put(HttpHeader.CONTENT_RANGE, range.toHeaderValue(version.size));
            first = range.first();
            length = range.getLength();
        }
        headers.put(HttpHeader.CONTENT_TYPE, FrameBatch.CONTENT_TYPE)
                .put(HttpHeader.CONTENT_LENGTH, length)
                .put(HttpHeader.ACCEPT_RANGES, "bytes")
                .put(HttpHeader.ETAG, version.etag());
        if (HttpMethod.HEAD.is(request.getMethod())) {
            response.write(true, BufferUtil.EMPTY_BUFFER, callback);
            return;
        }
        // Seek explicitly. Given a channel and an offset, Jetty would read and discard all bytes before the offset.
        InputStream data = Channels.newInputStream(file.position(first));
        ByteBufferPool pool = request.getComponents().getByteBufferPool();
        Content.copy(
                Content.Source.from(new ByteBufferPool.Sized(pool, false, BUFFER_BYTES), data, 0, length),
                response,
                callback);
    }

    /** Returns the single requested range, or empty to serve the whole file. Honors {@code If-Range}. */
    private Optional<String> rangeOf(Request request) {
        String ifRange = request.getHeaders().get(HttpHeader.IF_RANGE);
        return Optional.ofNullable(request.getHeaders().get(HttpHeader.RANGE))
                .filter(range -> !range.contains(",") && (ifRange == null || ifRange.equals(version.etag())));
    }
}
