package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.sidecar.messages.FrameBatch;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.CompressedContentFormat;
import org.eclipse.jetty.http.DateGenerator;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.MimeTypes;
import org.eclipse.jetty.http.content.HttpContent;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.resource.Resource;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot data that is open while one request is handled. Its length, its validators and its bytes always come from the
 * same file, even if that file is deleted meanwhile, or replaced by a newer one with the same name. Belongs to the
 * request.
 */
final class OpenSnapshotData implements HttpContent {
    /** The largest buffer that Jetty's pool keeps. */
    private static final int BUFFER_BYTES = 64 << 10;

    private final SeekableByteChannel file;
    private final BasicFileAttributes attributes;
    private final Resource resource;
    private final ByteBufferPool pool;

    private OpenSnapshotData(
            SeekableByteChannel file, BasicFileAttributes attributes, Resource resource, ByteBufferPool pool) {
        this.file = file;
        this.attributes = attributes;
        this.resource = resource;
        this.pool = pool;
    }

    /**
     * Opens the data of a snapshot.
     *
     * @param resource the same file. Only its name is used
     * @throws java.nio.file.NoSuchFileException if there is none
     */
    static OpenSnapshotData open(Path path, Resource resource, ByteBufferPool pool) throws IOException {
        BasicFileAttributes before = attributes(path);
        while (true) {
            SeekableByteChannel file = FileChannel.open(path, StandardOpenOption.READ);
            try {
                BasicFileAttributes after = attributes(path);
                // A name never changes back to an earlier file. So if the attributes before and after the opening are
                // those of one file, that file was opened.
                if (Objects.equals(before.fileKey(), after.fileKey())
                        && before.lastModifiedTime().equals(after.lastModifiedTime())) {
                    return new OpenSnapshotData(file, after, resource, pool);
                }
                before = after;
            } catch (IOException | RuntimeException e) {
                IO.close(file);
                throw e;
            }
            file.close();
        }
    }

    private static BasicFileAttributes attributes(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class);
    }

    void close() {
        IO.close(file);
    }

    @Override
    public HttpField getContentType() {
        return new HttpField(HttpHeader.CONTENT_TYPE, FrameBatch.CONTENT_TYPE);
    }

    @Override
    public @Nullable HttpField getContentEncoding() {
        return null;
    }

    @Override
    public HttpField getContentLength() {
        return new HttpField.LongValueHttpField(HttpHeader.CONTENT_LENGTH, attributes.size());
    }

    @Override
    public long getContentLengthValue() {
        return attributes.size();
    }

    @Override
    public Instant getLastModifiedInstant() {
        return attributes.lastModifiedTime().toInstant();
    }

    @Override
    public HttpField getLastModified() {
        return new HttpField(
                HttpHeader.LAST_MODIFIED,
                DateGenerator.formatDate(attributes.lastModifiedTime().toMillis()));
    }

    /** A strong validator, so that a client can use {@code If-Range} to continue only the same snapshot data. */
    @Override
    public HttpField getETag() {
        return new HttpField(
                HttpHeader.ETAG,
                '"'
                        + Long.toHexString(attributes.lastModifiedTime().to(TimeUnit.NANOSECONDS))
                        + '-'
                        + Long.toHexString(attributes.size())
                        + '-'
                        + Integer.toHexString(Objects.hashCode(attributes.fileKey()))
                        + '"');
    }

    @Override
    public @Nullable String getCharacterEncoding() {
        return null;
    }

    @Override
    public MimeTypes.@Nullable Type getMimeType() {
        return null;
    }

    @Override
    public Resource getResource() {
        return resource;
    }

    @Override
    public void writeTo(Content.Sink sink, long offset, long length, Callback callback) {
        try {
            long bytes = length < 0 ? attributes.size() - offset : length;
            // Given the channel and an offset, Jetty would read and discard all bytes before the offset.
            InputStream data = Channels.newInputStream(file.position(offset));
            Content.copy(
                    Content.Source.from(new ByteBufferPool.Sized(pool, false, BUFFER_BYTES), data, 0, bytes),
                    sink,
                    callback);
        } catch (IOException | Error e) {
            // Jetty would treat it like an error of the client.
            callback.failed(e);
        }
    }

    @Override
    public Set<CompressedContentFormat> getPreCompressedContentFormats() {
        return Set.of();
    }
}
