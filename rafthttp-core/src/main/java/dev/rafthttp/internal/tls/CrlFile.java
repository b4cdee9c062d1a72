package dev.rafthttp.internal.tls;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the CRLs in a PEM or DER file. It tolerates no damage, because skipping a CRL would accept the certificates that
 * it revokes. Immutable.
 */
final class CrlFile {
    private static final String LABEL = "X509 CRL";

    private final byte[] content;

    /** @param der one or more CRLs */
    @SuppressWarnings("ArrayRecordComponent") // Blocks are never compared.
    record Block(byte[] der, int offset) {}

    CrlFile(byte[] content) {
        this.content = content;
    }

    /** Returns the file's CRL blocks. A DER file is one block. */
    List<Block> blocks() throws InvalidPemException {
        if (content.length > 0
                && content[0] == Der.SEQUENCE
                && !new String(content, StandardCharsets.ISO_8859_1).contains(PemFile.BEGIN_PREFIX)) {
            return List.of(new Block(content, 0));
        }
        PemFile file = PemFile.scan(content);
        if (!file.damage().isEmpty()) {
            throw new InvalidPemException(file.damage().get(0).problem());
        }
        List<Block> blocks = new ArrayList<>();
        for (PemFile.Block block : file.blocks()) {
            try {
                if (block.label().equals(LABEL)) {
                    blocks.add(new Block(block.bytes(), block.offset()));
                } else if (block.label().equals("CERTIFICATE")) {
                    // Some tools give this label to whatever they encode.
                    Certificates.parse(block);
                }
            } catch (InvalidPemException e) {
                throw located(e, block.offset());
            }
        }
        return blocks;
    }

    /** Adds a position in the file to an error. */
    InvalidPemException located(InvalidPemException error, int offset) {
        return new InvalidPemException(error.problem() + PemFile.position(content, offset), error);
    }
}
