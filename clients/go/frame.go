package sidecar

import "encoding/binary"

// The frame format is described in docs/reference/http-api.md. A marker is eight ASCII bytes in the place of a length.
const (
	envelopeMarker = 0x454e56454c4f5045 // ENVELOPE
	separateMarker = 0x5345504152415445 // SEPARATE
	overflowMarker = 0x4f564552464c4f57 // OVERFLOW
	// A greater length means that the framing is lost.
	maxFrameBytes = 1 << 40
	// Larger snapshots use requests of their own, so that heartbeats do not wait behind them.
	largeSnapshotBytes = 512 << 10
)

// Message types and field numbers of raft.proto.
const (
	msgProp = 2
	msgApp  = 3
	msgSnap = 7

	fieldType     = 1
	fieldSnapshot = 9
	fieldMetadata = 2
	fieldIndex    = 2
	fieldTerm     = 3
)

// A route is a group and the member at the other end. Group 0 means no group.
type route struct{ member, group uint64 }

// An address is the recipient of a message. Without a group, the replica is the member.
type address struct {
	route
	replica uint64
}

// A frame is an encoded message that waits to be written.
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

// appendHeader appends the bytes that precede the message.
func (f frame) appendHeader(to []byte) []byte {
	if f.group != 0 {
		to = f.appendMarked(to, envelopeMarker)
	}
	return binary.BigEndian.AppendUint64(to, uint64(len(f.message)))
}

func (r route) appendMarked(to []byte, marker uint64) []byte {
	to = binary.BigEndian.AppendUint64(to, marker)
	to = binary.BigEndian.AppendUint64(to, r.group)
	return binary.BigEndian.AppendUint64(to, r.member)
}

func typeOf(message []byte) uint64 {
	kind, _ := findField(message, fieldType)
	return kind
}

func isLargeSnapshot(message []byte) bool {
	return len(message) > largeSnapshotBytes && typeOf(message) == msgSnap
}

// snapshotPosition returns the term and index in the metadata of an encoded MsgSnap.
func snapshotPosition(message []byte) (term, index uint64) {
	_, snapshot := findField(message, fieldSnapshot)
	_, metadata := findField(snapshot, fieldMetadata)
	term, _ = findField(metadata, fieldTerm)
	index, _ = findField(metadata, fieldIndex)
	return term, index
}

// findField returns a varint or length-delimited protobuf field, or zero values if it is absent or the message is malformed.
func findField(message []byte, number uint64) (varint uint64, contents []byte) {
	for {
		tag, n := binary.Uvarint(message)
		if n <= 0 || tag&7 != 0 && tag&7 != 2 {
			return 0, nil
		}
		value, m := binary.Uvarint(message[n:])
		if m <= 0 {
			return 0, nil
		}
		message, contents = message[n+m:], nil
		if tag&7 == 2 {
			if value > uint64(len(message)) {
				return 0, nil
			}
			value, contents, message = 0, message[:value], message[value:]
		}
		if tag>>3 == number {
			return value, contents
		}
	}
}
