package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Entry;

/** Protobuf tags (field number and wire type) of the Entry fields. */
final class EntryTags {
    static final byte TYPE = Entry.TYPE_FIELD_NUMBER << 3;
    static final byte TERM = Entry.TERM_FIELD_NUMBER << 3;
    static final byte INDEX = Entry.INDEX_FIELD_NUMBER << 3;
    static final byte DATA = Entry.DATA_FIELD_NUMBER << 3 | 2;

    private EntryTags() {}
}
