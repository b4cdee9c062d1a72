package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Entry;

/** The byte before each field of an encoded Entry: the field's number and its wire type. */
final class EntryTags {
    static final byte TYPE = Entry.TYPE_FIELD_NUMBER << 3;
    static final byte TERM = Entry.TERM_FIELD_NUMBER << 3;
    static final byte INDEX = Entry.INDEX_FIELD_NUMBER << 3;
    static final byte DATA = Entry.DATA_FIELD_NUMBER << 3 | 2;

    private EntryTags() {}
}
