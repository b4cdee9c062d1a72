package dev.rafthttp.relay.forwarding;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.util.Buffers;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.content.ByteBufferContentSource;
import org.eclipse.jetty.server.Request;

/** A request whose body has been collected, and can be read again from memory. */
final class CollectedRequest extends Request.Wrapper {
    private final Content.Source body;
    private final long length;
    private final HttpFields headers;

    /** @param hasDigest whether the next hop gets the body's checksum. The sender's was for the last hop only */
    CollectedRequest(Request request, ByteString body, boolean hasDigest) {
        super(request);
        this.body = new ByteBufferContentSource(Buffers.split(body.asReadOnlyByteBuffer()));
        this.length = body.size();
        HttpFields.Mutable fields = HttpFields.build(request.getHeaders())
                .remove(HttpHeader.EXPECT)
                .remove(HttpHeader.TRANSFER_ENCODING)
                .remove(UploadHeaders.CONTENT_DIGEST)
                .put(new HttpField(HttpHeader.CONTENT_LENGTH, Long.toString(length)));
        if (hasDigest) {
            fields.put(UploadHeaders.CONTENT_DIGEST, UploadHeaders.crc32c(body.asReadOnlyByteBufferList()));
        }
        this.headers = fields.asImmutable();
    }

    @Override
    public HttpFields getHeaders() {
        return headers;
    }

    @Override
    public long getLength() {
        return length;
    }

    @Override
    public Content.Chunk read() {
        return body.read();
    }

    @Override
    public void demand(Runnable demandCallback) {
        body.demand(demandCallback);
    }

    @Override
    public void fail(Throwable failure) {
        body.fail(failure);
    }

    @Override
    public void fail(Throwable failure, boolean last) {
        body.fail(failure, last);
    }
}
