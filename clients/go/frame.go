package sidecar

import (
	"encoding/binary"
	"io"
	"net"
	"slices"
)

// Frame markers. Each marker is eight ASCII bytes that appear in place of the length field. The frame format is
// described in docs/reference/http-api.md.
const (
	envelopeMarker = 0x454e56454c4f5045 // ENVELOPE
	separateMarker = 0x5345504152415445 // SEPARATE
	overflowMarker = 0x4f564552464c4f57 // OVERFLOW
	// The largest valid frame length. A larger value indicates a framing error.
	maxFrameBytes = 1 << 40
	// Snapshots above this size are sent in separate requests so that they do not delay heartbeats.
	largeSnapshotBytes = 512 << 10
)

// Message types and field numbers from raft.proto.
const (
	msgProp = 2
	msgApp  = 3
	msgSnap = 7

	fieldType     = 1
	fieldSnapshot = 9
	fieldData     = 1
	fieldMetadata = 2
	fieldIndex    = 2
	fieldTerm     = 3
)

// A route identifies a remote member and a group. Group 0 is used for ungrouped messages.
type route struct{ member, group uint64 }

// An address is the recipient of a message. For ungrouped messages, the replica ID equals the member ID.
type address struct {
	route
	replica uint64
}

// A frame is an encoded message queued for writing.
type frame struct {
	route
	message []byte
	// Nil unless the message is a MsgSnap.
	snapshot *pendingSnapshot
}

func (f frame) size() int { return len(f.message) }

func (f frame) isUrgent() bool {
	kind := typeOf(f.message)
	return kind != msgApp && kind != msgProp && kind != msgSnap
}

// appendHeader appends the bytes that precede a message of the given length.
func (r route) appendHeader(to []byte, length int) []byte {
	if r.group != 0 {
		to = r.appendMarked(to, envelopeMarker)
	}
	return binary.BigEndian.AppendUint64(to, uint64(length))
}

// frameReader returns a reader for one frame whose message is the concatenation of parts.
func (r route) frameReader(parts ...[]byte) io.Reader {
	length := 0
	for _, part := range parts {
		length += len(part)
	}
	buffers := append(net.Buffers{r.appendHeader(nil, length)}, parts...)
	return &buffers
}

func (r route) appendMarked(to []byte, marker uint64) []byte {
	to = binary.BigEndian.AppendUint64(to, marker)
	to = binary.BigEndian.AppendUint64(to, r.group)
	return binary.BigEndian.AppendUint64(to, r.member)
}

func typeOf(message []byte) uint64 {
	return cutField(message, fieldType).varint
}

func isLargeSnapshot(message []byte) bool {
	return len(message) > largeSnapshotBytes && typeOf(message) == msgSnap
}

// snapshotPosition returns the term and index in the metadata of an encoded MsgSnap.
func snapshotPosition(message []byte) (term, index uint64) {
	metadata := cutField(cutField(message, fieldSnapshot).contents, fieldMetadata).contents
	return cutField(metadata, fieldTerm).varint, cutField(metadata, fieldIndex).varint
}

// joinSnapshot inserts data into an encoded MsgSnap without copying it, and returns the resulting parts.
func joinSnapshot(message, data []byte) [][]byte {
	snapshot := cutField(message, fieldSnapshot)
	old := cutField(snapshot.contents, fieldData)
	dataHeader := fieldHeader(fieldData, len(data))
	length := len(dataHeader) + len(data) + len(old.before) + len(old.after)
	return [][]byte{slices.Concat(snapshot.before, fieldHeader(fieldSnapshot, length), dataHeader), data,
		slices.Concat(old.before, old.after, snapshot.after)}
}

// splitSnapshot separates an encoded MsgSnap from its snapshot data without copying the data. If the data is at most
// half of the message, splitSnapshot returns the whole message and nil.
func splitSnapshot(message []byte) (rest, data []byte) {
	snapshot := cutField(message, fieldSnapshot)
	cut := cutField(snapshot.contents, fieldData)
	if len(cut.contents) <= len(message)/2 {
		return message, nil
	}
	header := fieldHeader(fieldSnapshot, len(cut.before)+len(cut.after))
	return slices.Concat(snapshot.before, header, cut.before, cut.after, snapshot.after), slices.Clip(cut.contents)
}

func fieldHeader(number byte, length int) []byte {
	return binary.AppendUvarint([]byte{number<<3 | 2}, uint64(length))
}

// A field is a varint or length-delimited protobuf field, together with the message bytes that precede and follow it.
type field struct {
	varint                  uint64
	before, contents, after []byte
}

// cutField finds the first field with the given number. If the field is absent or the message is malformed, the
// result's before field contains the whole message.
func cutField(message []byte, number uint64) field {
	for rest := message; ; {
		tag, n := binary.Uvarint(rest)
		if n <= 0 || tag&7 != 0 && tag&7 != 2 {
			return field{before: message}
		}
		value, m := binary.Uvarint(rest[n:])
		if m <= 0 || tag&7 == 2 && value > uint64(len(rest)-n-m) {
			return field{before: message}
		}
		f := field{varint: value, before: message[:len(message)-len(rest)], after: rest[n+m:]}
		if tag&7 == 2 {
			f.varint, f.contents, f.after = 0, f.after[:value], f.after[value:]
		}
		if tag>>3 == number {
			return f
		}
		rest = f.after
	}
}
