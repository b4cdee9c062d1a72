package dev.rafthttp.internal.tls;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A view of one DER value (X.690) in an array. It serves the formats that the JDK has no API for. */
final class Der {
    static final int INTEGER = 0x02;
    static final int OCTET_STRING = 0x04;
    static final int SEQUENCE = 0x30;

    /** A length above 127 is preceded by a byte that holds this value plus the number of length bytes. */
    private static final int LONG_LENGTH = 0x80;

    private final byte[] array;

    /** The offset of the tag. */
    private final int start;

    /** The offset of the content. */
    private final int content;

    /** The offset after the content. */
    final int end;

    /** Reads the value at {@code start}, which must end at or before {@code limit}. */
    private Der(byte[] array, int start, int limit) throws InvalidPemException {
        int first = limit - start < 2 ? 0 : Byte.toUnsignedInt(array[start + 1]);
        int lengthBytes = Math.max(0, first - LONG_LENGTH);
        long length = first < LONG_LENGTH ? first : 0;
        content = start + 2 + lengthBytes;
        for (int i = start + 2; i < Math.min(content, limit) && length <= limit; i++) {
            length = length << Byte.SIZE | Byte.toUnsignedInt(array[i]);
        }
        if (content + length > limit) {
            throw new InvalidPemException("the DER value at offset " + start + " is truncated");
        }
        this.array = array;
        this.start = start;
        this.end = (int) (content + length);
    }

    static Der of(byte[] array) throws InvalidPemException {
        return new Der(array, 0, array.length);
    }

    int tag() {
        return Byte.toUnsignedInt(array[start]);
    }

    /** Returns the element of this sequence that starts at the given offset in the array. */
    Der elementAt(int offset) throws InvalidPemException {
        return new Der(array, offset, end);
    }

    Der first() throws InvalidPemException {
        return elementAt(content);
    }

    List<Der> elements() throws InvalidPemException {
        List<Der> elements = new ArrayList<>();
        for (int offset = content; offset < end; offset = elements.get(elements.size() - 1).end) {
            elements.add(elementAt(offset));
        }
        return elements;
    }

    byte[] content() {
        return Arrays.copyOfRange(array, content, end);
    }

    byte[] encoded() {
        return Arrays.copyOfRange(array, start, end);
    }

    static byte[] encode(int tag, byte[]... contents) {
        int length = Arrays.stream(contents).mapToInt(each -> each.length).sum();
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        whole.write(tag);
        if (length < LONG_LENGTH) {
            whole.write(length);
        } else {
            int bytes = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + Byte.SIZE - 1) / Byte.SIZE;
            whole.write(LONG_LENGTH + bytes);
            for (int shift = (bytes - 1) * Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
                whole.write(length >>> shift);
            }
        }
        Arrays.stream(contents).forEach(whole::writeBytes);
        return whole.toByteArray();
    }
}
