package dev.rafthttp.internal.tls;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** The blocks of a PEM file (RFC 7468). Text between blocks, which OpenSSL writes, is ignored. */
record PemFile(List<Block> blocks) {
    private static final String BEGIN = "-----BEGIN ";
    private static final String END = "-----END ";
    private static final String DASHES = "-----";

    /** Marks an encrypted key in OpenSSL's legacy formats (RFC 1421). */
    private static final String ENCRYPTED = "Proc-Type: 4,ENCRYPTED";

    /** @param text the lines between BEGIN and END */
    record Block(String label, String text) {
        boolean isEncrypted() {
            return label.startsWith("ENCRYPTED ") || text.contains(ENCRYPTED);
        }

        byte[] bytes() throws InvalidPemException {
            try {
                return Base64.getDecoder().decode(text.replaceAll("\\s", ""));
            } catch (IllegalArgumentException e) {
                throw new InvalidPemException("contains invalid Base64 in a " + label + " block: " + e.getMessage());
            }
        }
    }

    static PemFile parse(byte[] content) throws InvalidPemException {
        String text = new String(content, StandardCharsets.ISO_8859_1);
        List<Block> blocks = new ArrayList<>();
        int begin = text.indexOf(BEGIN);
        if (begin < 0) {
            throw new InvalidPemException("is not in PEM format: missing \"-----BEGIN\" line");
        }
        while (begin >= 0) {
            int labelEnd = text.indexOf(DASHES, begin + BEGIN.length());
            int start = labelEnd + DASHES.length();
            int end = text.indexOf(END, start);
            if (labelEnd < 0 || end < 0) {
                throw new InvalidPemException("is truncated: missing END line");
            }
            String label = text.substring(begin + BEGIN.length(), labelEnd);
            // The next END line must match this block's label. Searching further for a matching line could take
            // quadratic time.
            if (!text.startsWith(label + DASHES, end + END.length())) {
                throw new InvalidPemException("is truncated: missing END line for " + label);
            }
            blocks.add(new Block(label, text.substring(start, end)));
            begin = text.indexOf(BEGIN, end + END.length() + label.length() + DASHES.length());
        }
        return new PemFile(blocks);
    }

    List<Block> labelled(String suffix) {
        return blocks.stream().filter(block -> block.label().endsWith(suffix)).toList();
    }
}
