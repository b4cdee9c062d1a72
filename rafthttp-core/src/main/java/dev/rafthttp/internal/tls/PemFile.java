package dev.rafthttp.internal.tls;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.log.LogText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The blocks of a PEM file (RFC 7468). Text between blocks and headers within them are ignored, but nothing that could
 * be a block in another form: that is rejected, or listed as {@link #damage}. Immutable once it is parsed.
 */
final class PemFile {
    static final String BEGIN_PREFIX = "-----BEGIN ";

    private static final String DASHES = "-----";

    /** A BEGIN line may be indented. It may follow a byte order mark, or an END line that lacked its newline. */
    private static final Pattern BEGIN =
            Pattern.compile("(?:^|(?<=[\\r\\n]|\\xEF\\xBB\\xBF|[A-Z]-----))[ \\t]*+-----BEGIN ([\\w .#]*+)-----");

    private static final Pattern LINE = Pattern.compile("[^\\r\\n]++");

    /** Any DER contains control characters, and so does any PEM in UTF-16. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}&&\\S]");

    /** What remains of a block: a boundary, the start of one, or the Base64 of a DER sequence. */
    private static final Pattern FRAGMENT = Pattern.compile("--(?:BEGIN|END)|--BE?G?I?$|^\\s*+MI[A-Za-z0-9+/]{58}");

    private static final Pattern COMMENTED_OUT = Pattern.compile("(?:\\xEF\\xBB\\xBF)?\\s*+#");

    /** The labels of the blocks that are read, and of those that tools write beside them. */
    private static final Pattern KNOWN_LABEL = Pattern.compile(".*(?:CERTIFICATE|KEY|PARAMETERS|REQUEST)|X509 CRL");

    /** Marks an encrypted key in OpenSSL's legacy formats (RFC 1421). */
    private static final String ENCRYPTED = "Proc-Type: 4,ENCRYPTED";

    private static final String NOT_TEXT = "contains data that is not UTF-8 text";
    private static final String NO_BEGIN = "contains a PEM block without a valid BEGIN line";

    /** A file with more damage is rejected, which bounds the time and the memory for describing it. */
    private static final int MAX_DAMAGE = 100;

    private static final int MAX_LABEL_CHARACTERS = 64;

    private final byte[] content;

    /** The content with one character per byte, so that an index is an offset in the file. */
    private final String text;

    private final List<Block> blocks = new ArrayList<>();
    private final List<Damage> damage = new ArrayList<>();

    /** @param text the lines after the BEGIN line, up to the END line, or to the next block if it is truncated */
    record Block(String label, String text, int offset, boolean isTruncated) {
        boolean isEncrypted() {
            return label.startsWith("ENCRYPTED ") || text.contains(ENCRYPTED);
        }

        private String truncation() {
            return "is truncated: missing END line for " + LogText.shortened(label, MAX_LABEL_CHARACTERS);
        }

        byte[] bytes() throws InvalidPemException {
            if (isTruncated) {
                throw new InvalidPemException(truncation());
            }
            int end = text.length();
            int lastHeader = text.lastIndexOf(':', end);
            int start = lastHeader < 0 ? 0 : Math.max(lastHeader, text.indexOf('\n', lastHeader));
            StringBuilder base64 = new StringBuilder(end);
            for (int i = start; i < end; i++) {
                if (text.charAt(i) > ' ') {
                    base64.append(text.charAt(i));
                }
            }
            try {
                return Base64.getDecoder().decode(base64.toString());
            } catch (IllegalArgumentException e) {
                throw new InvalidPemException("contains invalid Base64 in a " + label + " block: " + e.getMessage());
            }
        }
    }

    /**
     * A part of the file that is skipped. Its reader must log it, or reject the file.
     *
     * @param text the part itself, which identifies it when the file is reloaded
     */
    record Damage(String text, String problem) {}

    private PemFile(byte[] content) {
        this.content = content;
        this.text = new String(content, StandardCharsets.ISO_8859_1);
    }

    /** Like {@link #scan}, but also rejects a file without blocks. */
    static PemFile parse(byte[] content) throws InvalidPemException {
        PemFile file = scan(content);
        if (file.blocks.isEmpty()) {
            throw new InvalidPemException("is not in PEM format: missing \"-----BEGIN\" line");
        }
        return file;
    }

    /** @throws InvalidPemException if the file contains binary data, or a block whose BEGIN line is unreadable */
    static PemFile scan(byte[] content) throws InvalidPemException {
        PemFile file = new PemFile(content);
        file.checkIsText();
        file.findBlocks();
        return file;
    }

    private void checkIsText() throws InvalidPemException {
        Matcher control = CONTROL.matcher(text);
        for (Matcher line = LINE.matcher(text); line.find(); ) {
            if (control.region(line.start(), line.end()).find()) {
                throw new InvalidPemException(NOT_TEXT
                        + ", such as DER or UTF-16: found the byte 0x%02X".formatted((int) text.charAt(control.start()))
                        + position(content, line.start()));
            }
            // This is usually a comment in Latin-1, so the first line is enough.
            if (damage.isEmpty()
                    && !UnsafeByteOperations.unsafeWrap(content, line.start(), line.end() - line.start())
                            .isValidUtf8()) {
                addDamage(line.group(), NOT_TEXT, line.start());
            }
        }
    }

    private void findBlocks() throws InvalidPemException {
        int position = 0;
        for (Matcher begin = BEGIN.matcher(text); begin.find(position); ) {
            checkComments(position, begin.start());
            String label = begin.group(1);
            int offset = begin.start();
            int start = begin.end();
            int end = text.indexOf(DASHES, start);
            String endLine = DASHES + "END " + label + DASHES;
            boolean isTruncated = !text.startsWith(endLine, end);
            if (isTruncated) {
                end = begin.find() ? begin.start() : text.length();
            }
            position = isTruncated ? end : end + endLine.length();
            Block block = new Block(label, text.substring(start, end), offset, isTruncated);
            blocks.add(block);
            if (isTruncated) {
                addDamage(block.text, block.truncation(), offset);
            } else if (!KNOWN_LABEL.matcher(label).matches()) {
                addDamage(block.text, "contains a block with the unsupported label " + LogText.quoted(label), offset);
            }
        }
        checkComments(position, text.length());
    }

    private void checkComments(int start, int end) throws InvalidPemException {
        // Commenting out the BEGIN line alone disables a block in Go and OpenSSL.
        boolean isInDisabledBlock = false;
        boolean isReported = false;
        for (Matcher line = LINE.matcher(text).region(start, end); line.find(); ) {
            String comment = line.group();
            if (!FRAGMENT.matcher(comment).find()) {
                continue;
            }
            if (COMMENTED_OUT.matcher(comment).lookingAt()) {
                isInDisabledBlock = comment.contains(BEGIN_PREFIX);
                isReported = false;
            } else if (isInDisabledBlock && !comment.contains("--BEGIN")) {
                if (!isReported) {
                    addDamage(comment, NO_BEGIN, line.start());
                }
                isReported = true;
                isInDisabledBlock = !comment.contains("--END");
            } else {
                throw new InvalidPemException(NO_BEGIN + firstNonAscii(comment) + position(content, line.start()));
            }
        }
    }

    /** Names a character that looks like a space or a hyphen, as in text that was copied from a web page. */
    private static String firstNonAscii(String line) {
        return new String(line.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)
                .codePoints()
                .filter(character -> character > '~')
                .mapToObj(character -> ": found " + LogText.character(character))
                .findFirst()
                .orElse("");
    }

    private void addDamage(String part, String problem, int offset) throws InvalidPemException {
        if (damage.size() == MAX_DAMAGE) {
            throw new InvalidPemException(damage.get(0).problem);
        }
        damage.add(new Damage(part, problem + position(content, offset)));
    }

    List<Block> blocks() {
        return blocks;
    }

    List<Damage> damage() {
        return damage;
    }

    List<Block> labelled(String suffix) {
        return blocks.stream().filter(block -> block.label().endsWith(suffix)).toList();
    }

    /** Returns a suffix for an error at an offset in a file. */
    static String position(byte[] content, int offset) {
        long line =
                1 + IntStream.range(0, offset).filter(i -> content[i] == '\n').count();
        return " (line " + line + ", offset " + offset + ")";
    }
}
