package sidecar

// This file encodes and decodes session.proto. It is written by hand so that the module has no dependencies, and so
// that a payload is not copied into its frame. The literal numbers are field numbers.

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// The kinds of frames: the fields of FromNode and ToNode.
const (
	fromNodeHello         = 1
	fromNodeSendSnapshot  = 2
	fromNodeFetchSnapshot = 3
	fromNodeMessage       = 4
	fromNodeMembership    = 5
	fromNodePing          = 6
	fromNodeChunk         = 7
	fromNodeEnd           = 8
	fromNodeResult        = 9

	toNodeWelcome          = 1
	toNodeLoss             = 2
	toNodeSnapshotOffer    = 3
	toNodeMessage          = 4
	toNodeMembershipResult = 5
	toNodeChunk            = 7
	toNodeEnd              = 8
	toNodeResult           = 9
	toNodeDraining         = 10
	toNodeGoodbye          = 11
	toNodeReady            = 12
	toNodeWaiting          = 13
	toNodeDown             = 14
)

// The values of Member.Status, and those of Goodbye.Reason that stop the node.
const (
	statusVoter     = 0
	statusLearner   = 1
	statusForgotten = 2
	statusRemoved   = 3

	reasonWrongMember = 5
	reasonRemoved     = 6
)

// Protobuf's wire types.
const (
	wireVarint  = 0
	wireFixed64 = 1
	wireBytes   = 2
	wireFixed32 = 5
)

var (
	pingFrame = encodeFrame(fromNodePing, nil)
	endFrame  = encodeFrame(fromNodeEnd, nil)

	errMalformed = errors.New("malformed protobuf")
)

// appendUint appends a varint field unless it is 0.
func appendUint(b []byte, field int, v uint64) []byte {
	if v == 0 {
		return b
	}
	return binary.AppendUvarint(append(b, byte(field<<3|wireVarint)), v)
}

func appendBool(b []byte, field int, v bool) []byte {
	if !v {
		return b
	}
	return appendUint(b, field, 1)
}

// appendLength appends a length-delimited field without its contents.
func appendLength(b []byte, field, length int) []byte {
	return binary.AppendUvarint(append(b, byte(field<<3|wireBytes)), uint64(length))
}

func appendBytes(b []byte, field int, v []byte) []byte {
	return append(appendLength(b, field, len(v)), v...)
}

// appendFrameHeader appends everything that precedes a frame's body.
func appendFrameHeader(b []byte, kind, bodyLength int) []byte {
	field := appendLength(make([]byte, 0, 16), kind, bodyLength)
	return append(binary.AppendUvarint(b, uint64(len(field)+bodyLength)), field...)
}

func encodeFrame(kind int, body []byte) []byte {
	return append(appendFrameHeader(nil, kind, len(body)), body...)
}

// appendRoute appends a RaftMessage without the contents of its last field, m.Raftpb.
func appendRoute(b []byte, m Message) []byte {
	return appendLength(appendUint(appendUint(b, 1, m.Member), 2, m.Group), 3, len(m.Raftpb))
}

// appendMessageHeader appends everything in a message frame that precedes m.Raftpb.
func appendMessageHeader(b []byte, m Message) []byte {
	route := appendRoute(make([]byte, 0, 40), m)
	return append(appendFrameHeader(b, fromNodeMessage, len(route)+len(m.Raftpb)), route...)
}

// encodeHello omits the membership if it is nil.
func encodeHello(config Config, membership []byte) []byte {
	b := appendUint(appendUint(nil, 1, config.Member), 2, config.Cluster)
	if membership != nil {
		b = appendBytes(b, 3, membership)
	}
	return encodeFrame(fromNodeHello, appendBool(b, 4, config.Merging == MergingOn))
}

func encodeMember(p Peer, status uint64) []byte {
	b := appendUint(nil, 1, p.ID)
	for _, url := range p.URLs {
		b = appendBytes(b, 2, []byte(url))
	}
	if p.Name != "" {
		b = appendBytes(b, 5, bytes.ToValidUTF8([]byte(p.Name), []byte("?")))
	}
	return appendUint(appendUint(b, 3, status), 4, uint64(p.Dialect))
}

func encodeMembership(members map[uint64][]byte, complete bool) []byte {
	var b []byte
	for _, member := range members {
		b = appendBytes(b, 1, member)
	}
	return appendBool(b, 2, complete)
}

func encodeSendSnapshot(session uint64, s Snapshot) []byte {
	message := append(appendRoute(nil, s.Message), s.Raftpb...)
	b := appendBytes(appendUint(nil, 1, session), 2, message)
	b = appendUint(appendBool(b, 3, s.Inline), 4, uint64(max(s.Size, 0)))
	return encodeFrame(fromNodeSendSnapshot, appendBool(b, 5, true))
}

func encodeFetchSnapshot(session, id uint64) []byte {
	return encodeFrame(fromNodeFetchSnapshot, appendUint(appendUint(nil, 1, session), 2, id))
}

func encodeResult(err error) []byte {
	if err == nil {
		return encodeFrame(fromNodeResult, nil)
	}
	// The text must be valid UTF-8, and not empty.
	text := bytes.ToValidUTF8([]byte(cmp.Or(err.Error(), "unknown error")), []byte("?"))
	return encodeFrame(fromNodeResult, appendBytes(nil, 1, text))
}

// fields is a decoded protobuf message, indexed by field number. The bytes of a field are nil if it is absent.
type fields [toNodeDown + 1]struct {
	uint  uint64
	bytes []byte
}

// decode decodes one level of a protobuf message without copying it, and skips unknown fields.
func decode(b []byte) (f fields, err error) {
	for len(b) > 0 {
		tag, n := binary.Uvarint(b)
		if n <= 0 || tag>>3 == 0 {
			return f, errMalformed
		}
		b = b[n:]
		var value, length uint64
		switch tag & 7 {
		case wireVarint:
			value, n = binary.Uvarint(b)
		case wireBytes:
			length, n = binary.Uvarint(b)
		case wireFixed64:
			n = 8
		case wireFixed32:
			n = 4
		default:
			return f, errMalformed
		}
		if n <= 0 || n > len(b) || length > uint64(len(b)-n) {
			return f, errMalformed
		}
		if number := tag >> 3; number < uint64(len(f)) && tag&7 == wireBytes {
			f[number].bytes = b[n:][:length]
		} else if number < uint64(len(f)) {
			f[number].uint = value
		}
		b = b[n:][length:]
	}
	return f, nil
}

// asResult returns the error in a Result.
func (f *fields) asResult() error {
	if len(f[1].bytes) == 0 {
		return nil
	}
	return errors.New(string(f[1].bytes))
}

// decodeFrame decodes a ToNode. The kind of an unknown frame is 0. It returns a Goodbye as an error.
func decodeFrame(b []byte) (kind int, body []byte, err error) {
	f, err := decode(b)
	if err != nil {
		return 0, nil, err
	}
	if goodbye := f[toNodeGoodbye].bytes; goodbye != nil {
		return 0, nil, decodeGoodbye(goodbye)
	}
	for kind := range f {
		if f[kind].bytes != nil {
			return kind, f[kind].bytes, nil
		}
	}
	return 0, nil, nil
}

func decodeGoodbye(b []byte) error {
	f, err := decode(b)
	switch {
	case err != nil:
		return err
	case f[1].uint == reasonWrongMember:
		return fmt.Errorf("%w: %s", ErrWrongMember, f[2].bytes)
	case f[1].uint == reasonRemoved:
		return fmt.Errorf("%w: %s", ErrRemoved, f[2].bytes)
	}
	return fmt.Errorf("the sidecar closed the connection: %s", f[2].bytes)
}

func decodeMessage(b []byte) (Message, error) {
	f, err := decode(b)
	if err == nil && f[1].uint == 0 {
		err = errors.New("the message has no sender")
	}
	return Message{Member: f[1].uint, Group: f[2].uint, Raftpb: f[3].bytes}, err
}

func decodeOffer(b []byte) (id uint64, s Snapshot, err error) {
	f, err := decode(b)
	if err != nil {
		return 0, s, err
	}
	m, err := decodeMessage(bytes.Clone(f[2].bytes))
	return f[1].uint, Snapshot{Message: m, Inline: f[3].uint != 0, Size: int64(min(f[4].uint, math.MaxInt64))}, err
}

// decodeLoss calls report for each affected group. The groups are packed, as is the default in proto3.
func decodeLoss(b []byte, report func(Loss)) error {
	f, err := decode(b)
	if err != nil {
		return err
	}
	groups := f[2].bytes
	loss := Loss{Member: f[1].uint, AllGroups: len(groups) == 0, Reason: string(f[3].bytes), Detail: string(f[4].bytes)}
	if loss.AllGroups {
		report(loss)
	}
	for n := 0; len(groups) > 0; groups = groups[n:] {
		if loss.Group, n = binary.Uvarint(groups); n <= 0 {
			return errMalformed
		}
		report(loss)
	}
	return nil
}
