package hashicorpraft

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// MainTest checks "rafthttp member-id" with the same cases.
func TestMemberID(t *testing.T) {
	for id, member := range map[raft.ServerID]uint64{
		"a":                 0xa,
		"10":                0x10,
		"ffffffffffffffff":  0xffffffffffffffff,
		"node-1":            0x35971be6e9bb024a,
		"0":                 0x5feceb66ffc86f38,
		"0a":                0x6856c5a3a26b5a3f,
		"A":                 0x559aead08264d579,
		"10000000000000000": 0x139eb39367570781,
		"nœud":              0x5680e65a2010d83f,
	} {
		equal(t, MemberID(id), member)
	}
}

func TestEveryFieldSurvivesEncoding(t *testing.T) {
	for _, zero := range []any{
		&raft.AppendEntriesRequest{}, &raft.AppendEntriesResponse{}, &raft.RequestVoteRequest{}, &raft.RequestVoteResponse{},
		&raft.RequestPreVoteRequest{}, &raft.RequestPreVoteResponse{}, &raft.TimeoutNowRequest{}, &raft.TimeoutNowResponse{},
		&raft.InstallSnapshotRequest{}, &raft.InstallSnapshotResponse{},
	} {
		kind := reflect.TypeOf(zero).Elem()
		full, reused := reflect.New(kind), reflect.New(kind).Interface()
		fill(full.Elem(), new(int64))
		for _, sent := range []any{full.Interface(), zero} {
			encoded := encode(header{call: 7, unchecked: true}, sent).Raftpb
			h, err := decode(encoded, reused)
			is(t, err, nil)
			_, err = decode(encoded[:len(encoded)-1], nil)
			equal(t, err != nil, true)
			clear(encoded)
			equal(t, h.call, 7)
			equal(t, reused, sent)
		}
	}
}

func TestMembershipChangesAreConfChanges(t *testing.T) {
	for logType, want := range map[raft.LogType]uint64{
		raft.LogCommand: 0, raft.LogNoop: 0, raft.LogBarrier: 0,
		raft.LogConfiguration: 1, raft.LogAddPeerDeprecated: 1, raft.LogRemovePeerDeprecated: 1,
	} {
		sent := raft.AppendEntriesRequest{Entries: []*raft.Log{{Index: 1, Type: logType}}}
		encoded := encode(header{kind: msgApp}, &sent).Raftpb
		var entryType uint64
		is(t, layout{pbEntries: layout{1: &entryType}}.parse(encoded), nil)
		equal(t, entryType, want)

		var received raft.AppendEntriesRequest
		_, err := decode(encoded, &received)
		is(t, err, nil)
		equal(t, received, sent)
	}
}

func TestSizeEstimateIsUpperBound(t *testing.T) {
	var args raft.AppendEntriesRequest
	fill(reflect.ValueOf(&args).Elem(), new(int64))
	size := len(encode(header{kind: msgApp, from: 1 << 63, to: 1 << 63, call: 1 << 63, unchecked: true}, &args).Raftpb)
	equal(t, entriesWithin(&args, size-1) < len(args.Entries), true)
}

// fill gives every field a different value with the longest encoding.
func fill(v reflect.Value, n *int64) {
	switch *n--; {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(0, *n)))
	case v.CanInt():
		v.SetInt(*n)
	case v.CanUint():
		v.SetUint(uint64(*n))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 200, 200))
		for i := range v.Len() {
			fill(v.Index(i), n)
		}
	default:
		for i := range v.NumField() {
			fill(v.Field(i), n)
		}
	}
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func is(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got error %v, want %v", got, want)
	}
}
