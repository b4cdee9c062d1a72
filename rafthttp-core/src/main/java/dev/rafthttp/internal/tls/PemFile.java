package dev.rafthttp.internal.tls;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The blocks of a PEM file (RFC 7468). As in Go's {@code encoding/pem}, text between blocks and headers within them are
 * ignored, and a damaged block does not affect the others.
 */
record PemFile(List<Block> blocks) {
    /**
     * Matches a BEGIN line, unless it is commented out. It may follow a UTF-8 byte order mark, or the END line of a
     * concatenated file that lacked its last newline.
     */
    private static final Pattern BEGIN =
            Pattern.compile("(?:^|(?<=\\xEF\\xBB\\xBF|[A-Z]-----))-----BEGIN ([\\w .#]*+)-----", Pattern.MULTILINE);

    /** Marks an encrypted key in OpenSSL's legacy formats (RFC 1421). */
    private static final String ENCRYPTED = "Proc-Type: 4,ENCRYPTED";

    /** @param text the lines after the BEGIN line, up to the next BEGIN line */
    record Block(String label, String text) {
        boolean isEncrypted() {
            return label.startsWith("ENCRYPTED ") || text.contains(ENCRYPTED);
        }

        byte[] bytes() throws InvalidPemException {
            int end = text.indexOf("-----END " + label + "-----");
            if (end < 0) {
                throw new InvalidPemException("is truncated: missing END line for " + label);
            }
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

    static PemFile parse(byte[] content) throws InvalidPemException {
        String text = new String(content, StandardCharsets.ISO_8859_1);
        Matcher begin = BEGIN.matcher(text);
        boolean found = begin.find();
        if (!found) {
            throw new InvalidPemException("is not in PEM format: missing \"-----BEGIN\" line");
        }
        List<Block> blocks = new ArrayList<>();
        while (found) {
            String label = begin.group(1);
            int start = begin.end();
            found = begin.find();
            blocks.add(new Block(label, text.substring(start, found ? begin.start() : text.length())));
        }
        return new PemFile(blocks);
    }

    List<Block> labelled(String suffix) {
        return blocks.stream().filter(block -> block.label().endsWith(suffix)).toList();
    }
}
