package dev.rafthttp.admin.state;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.StrictJson;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.function.Function;

/** A file that contains one JSON object and is replaced atomically. Not thread-safe. */
public final class JsonFile {
    /** Maximum file size, enough for thousands of members or tens of thousands of removed IDs. */
    private static final int MAX_BYTES = 1 << 20;

    private final Path file;

    public JsonFile(Path file) {
        this.file = file;
    }

    /**
     * Reads the file, or returns empty if it does not exist.
     *
     * @param parser converts the object; may throw the unchecked exceptions of Gson and the ID and URL parsers
     * @throws StateFileException if the file is unreadable or invalid
     */
    public <T> Optional<T> read(Function<JsonObject, T> parser) {
        try {
            if (!Files.exists(file)) {
                return Optional.empty();
            }
            // Check the file type first, because opening a FIFO would block until it has a writer.
            if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
                throw new IOException("not a regular file");
            }
            byte[] content;
            try (InputStream in = Files.newInputStream(file)) {
                content = in.readNBytes(MAX_BYTES + 1);
            }
            if (content.length > MAX_BYTES) {
                throw new IOException("file exceeds the limit of " + MAX_BYTES + " bytes");
            }
            return Optional.of(
                    parser.apply(StrictJson.parse(ByteBuffer.wrap(content)).getAsJsonObject()));
        } catch (IOException
                | JsonParseException
                | IllegalStateException
                | IllegalArgumentException
                | UnsupportedOperationException
                | ClassCastException
                | NullPointerException e) {
            throw new StateFileException(file, "cannot be read: " + describe(e) + "; repair or move the file", e);
        }
    }

    /** Returns a required field. For use by the function passed to {@link #read}. */
    public static JsonElement required(JsonObject object, String key) {
        if (!object.has(key)) {
            throw new IllegalArgumentException("required field \"" + key + "\" is missing");
        }
        return object.get(key);
    }

    /**
     * Replaces the file atomically. The new content is durable when this method returns.
     *
     * @throws StateFileException if the file cannot be written
     */
    public void write(Object document) {
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Documents.text(document).getBytes(StandardCharsets.UTF_8));
            if (bytes.remaining() > MAX_BYTES) {
                throw new IOException(
                        "content size (" + bytes.remaining() + " bytes) exceeds the limit of " + MAX_BYTES + " bytes");
            }
            SafeFiles.createDirectories(file.toAbsolutePath().resolveSibling(""));
            try (FileChannel channel = FileChannel.open(
                    temporary,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.TRUNCATE_EXISTING)) {
                while (bytes.hasRemaining()) {
                    channel.write(bytes);
                }
                channel.force(true);
            }
            SafeFiles.rename(temporary, file);
        } catch (IOException e) {
            throw new StateFileException(file, "cannot be written: " + describe(e), e);
        }
    }

    /** Describes a failure without the leading exception class name, which means nothing to a user. */
    private static String describe(Exception failure) {
        return Failures.brief(failure).replaceFirst("^\\w+Exception: ", "");
    }
}
