package dev.rafthttp.internal.tls;

import com.google.protobuf.UnsafeByteOperations;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the CRLs in a PEM or DER file. Unlike {@link PemFile}, it rejects everything that could be a CRL in another
 * form, because skipping a CRL would accept the certificates that it revokes. Immutable.
 */
final class CrlFile {
    private static final String LABEL = "X509 CRL";
    private static final String DASHES = "-----";

    /** The tag of an ASN.1 SEQUENCE. */
    private static final String DER_START = "0";

    /** A BEGIN line may be indented. It may follow a byte order mark, or an END line that lacked its newline. */
    private static final Pattern BEGIN =
            Pattern.compile("(?:^|(?<=[\\r\\n]|\\xEF\\xBB\\xBF|[A-Z]-----))[ \\t]*+-----BEGIN ([\\w .#]*+)-----");

    private static final Pattern LINE = Pattern.compile("[^\\r\\n]++");

    /** Any DER contains control characters, and so does any PEM in UTF-16. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}&&\\S]");

    /** What remains of a block: a boundary, the start of one, or the Base64 of a DER sequence. */
    private static final Pattern FRAGMENT = Pattern.compile("--(?:BEGIN|END)|--BE?G?I?$|^\\s*+MI[A-Za-z0-9+/]{58}");

    private static final Pattern COMMENTED_OUT = Pattern.compile("(?:\\xEF\\xBB\\xBF)?\\s*+#");

    /** The labels of other blocks that a CA may publish with its CRLs. */
    private static final Pattern NO_CRL = Pattern.compile(".*(?:CERTIFICATE|KEY|PARAMETERS|REQUEST)");

    private final byte[] content;

    /** The content with one character per byte, so that an index is an offset in the file. */
    private final String text;

    /** @param der one or more CRLs */
    @SuppressWarnings("ArrayRecordComponent") // Blocks are never compared.
    record Block(byte[] der, int offset) {}

    CrlFile(byte[] content) {
        this.content = content;
        this.text = new String(content, StandardCharsets.ISO_8859_1);
    }

    /** Returns the file's CRL blocks. A DER file is one block. */
    List<Block> blocks() throws InvalidPemException {
        if (text.startsWith(DER_START) && !text.contains(DASHES + "BEGIN ")) {
            return List.of(new Block(content, 0));
        }
        checkIsText();
        List<Block> blocks = new ArrayList<>();
        int position = 0;
        for (Matcher begin = BEGIN.matcher(text); begin.find(position); ) {
            checkComments(position, begin.start());
            String label = begin.group(1);
            String endLine = DASHES + "END " + label + DASHES;
            int end = text.indexOf(DASHES, begin.end());
            if (!text.startsWith(endLine, end)) {
                throw error("is truncated: missing END line for " + label, begin.start());
            }
            position = end + endLine.length();
            PemFile.Block block = new PemFile.Block(label, text.substring(begin.end(), position));
            try {
                if (label.equals(LABEL)) {
                    blocks.add(new Block(block.bytes(), begin.start()));
                } else {
                    checkIsNoCrl(block);
                }
            } catch (InvalidPemException e) {
                throw located(e, begin.start());
            }
        }
        checkComments(position, text.length());
        return blocks;
    }

    private void checkIsText() throws InvalidPemException {
        Matcher control = CONTROL.matcher(text);
        for (Matcher line = LINE.matcher(text); line.find(); ) {
            if (control.region(line.start(), line.end()).find()
                    || !UnsafeByteOperations.unsafeWrap(content, line.start(), line.end() - line.start())
                            .isValidUtf8()) {
                throw error("contains data that is not UTF-8 text, such as DER beside PEM, or UTF-16", line.start());
            }
        }
    }

    private void checkComments(int start, int end) throws InvalidPemException {
        for (Matcher line = LINE.matcher(text).region(start, end); line.find(); ) {
            String comment = line.group();
            if (FRAGMENT.matcher(comment).find()
                    && !COMMENTED_OUT.matcher(comment).lookingAt()) {
                throw error("contains a PEM block without a valid BEGIN line", line.start());
            }
        }
    }

    private static void checkIsNoCrl(PemFile.Block block) throws InvalidPemException {
        if (!NO_CRL.matcher(block.label()).matches()) {
            throw new InvalidPemException("contains a block labeled \"" + block.label() + "\" instead of " + LABEL);
        }
        if (block.label().equals("CERTIFICATE")) {
            try {
                // Some tools give this label to whatever they encode.
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(block.bytes()));
            } catch (CertificateException | RuntimeException e) {
                throw new InvalidPemException("contains a CERTIFICATE block that is not a certificate", e);
            }
        }
    }

    /** Adds a position in the file to an error. */
    InvalidPemException located(InvalidPemException error, int offset) {
        return new InvalidPemException(error.problem() + position(offset), error);
    }

    private InvalidPemException error(String problem, int offset) {
        return new InvalidPemException(problem + position(offset));
    }

    private String position(int offset) {
        long line = 1 + text.chars().limit(offset).filter(c -> c == '\n').count();
        return " (line " + line + ", offset " + offset + ")";
    }
}
