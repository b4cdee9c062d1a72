package hashicorpraft

import (
	"bytes"
	"cmp"
	"reflect"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protowire"
	"rafthttp.dev/sidecar"
)

// The values of raftpb.MessageType.
const (
	msgApp, msgAppResp               = 3, 4
	msgVote, msgVoteResp             = 5, 6
	msgSnap                          = 7
	msgHeartbeat, msgHeartbeatResp   = 8, 9
	msgTransferLeader, msgTimeoutNow = 13, 14
	msgPreVote, msgPreVoteResp       = 17, 18
)

// The field numbers of raftpb.Message.
const (
	pbType = iota + 1
	pbTo
	pbFrom
	pbTerm
	pbLogTerm
	pbIndex
	pbEntries
	pbCommit
	pbSnapshot
	pbReject
	pbRejectHint
	pbContext
)

// WIRE: the context of a MsgVote starts with this if a leadership transfer caused the election.
const campaignTransfer = "CampaignTransfer"

// WIRE: the safety checker skips and counts a message whose context ends with this.
const uncheckedMark = "Unchecked"

var responseKinds = map[uint64]uint64{
	msgApp: msgAppResp, msgSnap: msgAppResp, msgHeartbeat: msgHeartbeatResp, msgVote: msgVoteResp,
	msgPreVote: msgPreVoteResp,
	// raftpb has no response to it, and this type is otherwise unused.
	msgTimeoutNow: msgTransferLeader,
}

// newRequest returns an empty request for a message type, or nil for the type of a response.
func newRequest(kind uint64) any {
	switch kind {
	case msgApp, msgHeartbeat:
		return &raft.AppendEntriesRequest{}
	case msgVote:
		return &raft.RequestVoteRequest{}
	case msgPreVote:
		return &raft.RequestPreVoteRequest{}
	case msgTimeoutNow:
		return &raft.TimeoutNowRequest{}
	}
	return nil
}

// A header is the part of a message that is independent of its body, which is one of Raft's requests or responses.
type header struct {
	kind, from, to uint64
	term, index    uint64 // sent unless the body has its own
	reject         bool   // likewise

	call        uint64
	err         []byte // why the call failed
	probe       bool   // a probe, or the response that the probed request has not arrived
	largeAppend bool   // a MsgSnap whose data is a MsgApp
	unchecked   bool   // the safety checker cannot interpret the message; not decoded
}

// A layout describes a protobuf message for both encoding and decoding. Element n is the location of field n: a pointer
// to an integer, a bool, a []byte or a time.Time, a negated bool, a nested layout, or entries.
type layout []any

type negated *bool

// entries is a repeated field with one element for each log entry.
type entries struct {
	logs   *[]*raft.Log
	layout func(*raft.Log) layout
}

// An entry's other fields are in the context. The safety checker compares Data, and not every store retains AppendedAt.
func raftpbEntry(e *raft.Log) layout {
	// WIRE: the safety checker recognizes a membership change by the type EntryConfChange, which is 1. Decoding
	// discards it, because the context has the exact type.
	isConfChange := e.Type == raft.LogConfiguration ||
		e.Type == raft.LogAddPeerDeprecated || e.Type == raft.LogRemovePeerDeprecated
	return layout{1: &isConfChange, 2: &e.Term, 3: &e.Index, 4: &e.Data}
}

func contextEntry(e *raft.Log) layout { return layout{1: &e.Type, 2: &e.Extensions, 3: &e.AppendedAt} }

// layouts maps a header and a body, which may be nil, to a raftpb.Message and to the message in its context.
// WIRE: positions are field numbers, so add fields only at the end.
func layouts(h *header, body any, encodedContext *[]byte) (pb, context layout) {
	pb = layout{pbType: &h.kind, pbTo: &h.to, pbFrom: &h.from, pbTerm: &h.term, pbIndex: &h.index, pbReject: &h.reject,
		pbContext: encodedContext}
	var rest layout
	others := func(rpc *raft.RPCHeader, fields ...any) {
		rest = append(layout{1: &rpc.ProtocolVersion, 2: &rpc.ID, 3: &rpc.Addr}, fields...)
	}
	switch b := body.(type) {
	case *raft.AppendEntriesRequest:
		pb[pbTerm], pb[pbIndex], pb[pbLogTerm] = &b.Term, &b.PrevLogEntry, &b.PrevLogTerm
		pb[pbEntries], pb[pbCommit] = entries{&b.Entries, raftpbEntry}, &b.LeaderCommitIndex
		others(&b.RPCHeader, &b.Leader, entries{&b.Entries, contextEntry})
	case *raft.AppendEntriesResponse:
		pb[pbTerm], pb[pbReject], pb[pbRejectHint] = &b.Term, negated(&b.Success), &b.LastLog
		others(&b.RPCHeader, &b.NoRetryBackoff)
	case *raft.RequestVoteRequest:
		pb[pbTerm], pb[pbIndex], pb[pbLogTerm] = &b.Term, &b.LastLogIndex, &b.LastLogTerm
		others(&b.RPCHeader, &b.Candidate, &b.LeadershipTransfer)
	case *raft.RequestVoteResponse:
		pb[pbTerm], pb[pbReject] = &b.Term, negated(&b.Granted)
		others(&b.RPCHeader, &b.Peers)
	case *raft.RequestPreVoteRequest:
		pb[pbTerm], pb[pbIndex], pb[pbLogTerm] = &b.Term, &b.LastLogIndex, &b.LastLogTerm
		others(&b.RPCHeader)
	case *raft.RequestPreVoteResponse:
		pb[pbTerm], pb[pbReject] = &b.Term, negated(&b.Granted)
		others(&b.RPCHeader)
	case *raft.InstallSnapshotRequest:
		metadata := layout{2: &b.LastLogIndex, 3: &b.LastLogTerm}
		pb[pbTerm], pb[pbSnapshot] = &b.Term, layout{2: metadata}
		others(&b.RPCHeader, &b.SnapshotVersion, &b.Leader, &b.Peers, &b.Configuration, &b.ConfigurationIndex, &b.Size)
	case *raft.InstallSnapshotResponse:
		pb[pbTerm], pb[pbReject] = &b.Term, negated(&b.Success)
		others(&b.RPCHeader)
	case *raft.TimeoutNowRequest:
		others(&b.RPCHeader)
	case *raft.TimeoutNowResponse:
		others(&b.RPCHeader)
	}
	return pb, layout{1: &h.call, 2: &h.err, 3: &h.probe, 4: &h.largeAppend, 5: rest}
}

func encode(h header, body any) sidecar.Message {
	encodedContext := make([]byte, 0, requestOverhead)
	if vote, ok := body.(*raft.RequestVoteRequest); ok && vote.LeadershipTransfer {
		encodedContext = append(encodedContext, campaignTransfer...)
	}
	pb, context := layouts(&h, body, &encodedContext)
	encodedContext = context.append(encodedContext)
	if h.unchecked { // As a last field, which decode skips.
		encodedContext = protowire.AppendString(protowire.AppendTag(encodedContext, 15, protowire.BytesType), uncheckedMark)
	}
	return sidecar.Message{Member: h.to, Raftpb: pb.append(make([]byte, 0, requestOverhead)), Bulk: h.kind == msgApp}
}

// decode returns a message's header and overwrites body, unless that is nil. Neither refers to data afterwards.
func decode(data []byte, body any) (h header, err error) {
	if body != nil {
		reflect.ValueOf(body).Elem().SetZero() // Raft reuses its responses.
	}
	var encodedContext []byte
	pb, context := layouts(&h, body, &encodedContext)
	if accepted, ok := pb[pbReject].(negated); ok {
		*accepted = true
	}
	err = pb.parse(data)
	err = cmp.Or(err, context.parse(bytes.TrimPrefix(encodedContext, []byte(campaignTransfer))))
	h.term = *pb[pbTerm].(*uint64)
	return h, err
}

// append encodes the fields that are not zero.
func (l layout) append(b []byte) []byte {
	for i, field := range l {
		number := protowire.Number(i)
		var varint uint64
		var data []byte
		switch f := field.(type) {
		case nil:
		case *bool:
			varint = protowire.EncodeBool(*f)
		case negated:
			varint = protowire.EncodeBool(!*f)
		case *time.Time:
			if !f.IsZero() {
				varint = uint64(f.UnixNano())
			}
		case *[]byte:
			data = *f
		case layout:
			data = f.append(nil)
		case entries:
			var encoded []byte
			for _, entry := range *f.logs {
				encoded = f.layout(entry).append(encoded[:0])
				b = protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), encoded)
			}
		default:
			if integer := reflect.ValueOf(f).Elem(); integer.CanInt() {
				varint = uint64(integer.Int())
			} else {
				varint = integer.Uint()
			}
		}
		if varint != 0 {
			b = protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), varint)
		} else if len(data) > 0 {
			b = protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), data)
		}
	}
	return b
}

// parse decodes the known fields and skips the others.
func (l layout) parse(b []byte) (err error) {
	for entry := 0; len(b) > 0 && err == nil; {
		number, wireType, size := protowire.ConsumeField(b)
		if size < 0 {
			return protowire.ParseError(size)
		}
		_, _, tagSize := protowire.ConsumeTag(b)
		var varint uint64
		var data []byte
		if wireType == protowire.BytesType {
			data, _ = protowire.ConsumeBytes(b[tagSize:])
		} else if wireType == protowire.VarintType {
			varint, _ = protowire.ConsumeVarint(b[tagSize:])
		}
		if b = b[size:]; int(number) >= len(l) {
			continue
		}
		switch f := l[number].(type) {
		case nil:
		case *bool:
			*f = varint != 0
		case negated:
			*f = varint == 0
		case *time.Time:
			*f = time.Unix(0, int64(varint))
		case *[]byte:
			*f = append([]byte(nil), data...)
		case layout:
			err = f.parse(data)
		case entries:
			if entry == len(*f.logs) {
				*f.logs = append(*f.logs, &raft.Log{})
			}
			err = f.layout((*f.logs)[entry]).parse(data)
			entry++
		default:
			if integer := reflect.ValueOf(f).Elem(); integer.CanInt() {
				integer.SetInt(int64(varint))
			} else {
				integer.SetUint(varint)
			}
		}
	}
	return err
}
