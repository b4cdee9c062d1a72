package hashicorpraft

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/hashicorp/raft"
	"rafthttp.dev/sidecar"
)

// How many responses are kept for repeating. An older request that is probed or duplicated reaches Raft again.
const maxResponses = 4096

// A handler serves the peers' calls. Each request has its own goroutine, so a busy Raft delays neither heartbeats nor
// responses. Callers wait for their responses and requests expire, which bounds the number of goroutines.
type handler struct{ *Transport }

func (t handler) Receive(session context.Context, m sidecar.Message) error {
	h, err := decode(m.Raftpb, nil)
	if err != nil {
		return err
	}
	if h.call == 0 {
		return errors.New("the message has no call ID; its sender does not use hashicorpraft")
	}
	h.from = m.Member
	args := newRequest(h.kind)
	if args == nil {
		t.onResponse(session, h, bytes.Clone(m.Raftpb))
		return nil
	}
	if _, err := decode(m.Raftpb, args); err != nil {
		return err
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	key := callKey{h.from, h.call}
	if response, ok := t.served[key]; ok {
		if h.probe && response.Raftpb != nil {
			t.client.Send(response)
		}
		return nil
	}
	if h.probe {
		t.client.Send(encode(header{kind: responseKinds[h.kind], from: t.member, to: h.from, call: h.call, probe: true}, nil))
		return nil
	}
	t.served[key] = sidecar.Message{}
	var previous chan struct{}
	served := make(chan struct{})
	if h.kind == msgApp {
		previous, t.lastAppend[h.from] = t.lastAppend[h.from], served
	}
	go func() {
		defer close(served)
		ctx, cancel := context.WithTimeoutCause(session, t.config.Timeout, ErrTimeout)
		defer cancel()
		if previous != nil {
			<-previous // It expires before this request does.
		}
		result := raft.RPCResponse{Error: context.Cause(session)}
		if result.Error == nil {
			result = t.dispatch(ctx, h, raft.RPC{Command: args})
		}
		t.respond(session, h, args, result)
	}()
	return nil
}

func (t handler) ReceiveSnapshot(session context.Context, s sidecar.Snapshot) error {
	args := &raft.InstallSnapshotRequest{}
	h, err := decode(s.Raftpb, args)
	if err != nil {
		return err
	}
	if h.largeAppend {
		return t.receiveLargeAppend(session, h, s)
	}
	// Raft reads from a pipe, because it may still be reading when the session ends and s.Data becomes invalid.
	r, w := io.Pipe()
	results := make(chan raft.RPCResponse, 1)
	go func() {
		defer r.Close()
		results <- t.dispatch(session, h, raft.RPC{Command: args, Reader: r})
	}()
	_, err = io.Copy(w, s.Data)
	w.CloseWithError(err)
	result := <-results
	t.respond(session, h, args, result)
	return result.Error
}

func (t handler) receiveLargeAppend(session context.Context, h header, s sidecar.Snapshot) error {
	encoded, err := s.ReadAll()
	if err != nil {
		return err
	}
	args := &raft.AppendEntriesRequest{}
	if _, err := decode(encoded, args); err != nil {
		return err
	}
	t.respond(session, h, args, t.dispatch(session, h, raft.RPC{Command: args}))
	return nil
}

// dispatch passes a request to Raft and waits for the result.
func (t handler) dispatch(ctx context.Context, h header, rpc raft.RPC) raft.RPCResponse {
	if h.kind == msgApp || h.kind == msgHeartbeat || h.kind == msgSnap {
		t.observeTerm(h.term) // Before Raft changes its log; see isStale.
		t.members.touch(h.from)
	}
	results := make(chan raft.RPCResponse, 1)
	rpc.RespChan = results
	t.mu.Lock()
	onHeartbeat := t.onHeartbeat
	t.mu.Unlock()
	if h.kind == msgHeartbeat && onHeartbeat != nil {
		onHeartbeat(rpc)
	} else if ctx.Err() == nil {
		select {
		case t.consumer <- rpc:
		case <-ctx.Done():
		}
	}
	select {
	case result := <-results:
		if result.Error == nil && result.Response == nil {
			result.Error = errors.New("raft returned no response")
		}
		return result
	case <-ctx.Done():
		return raft.RPCResponse{Error: context.Cause(ctx)}
	}
}

// respond sends a result, unless the request's session has ended, and records any configuration that Raft accepted.
func (t handler) respond(session context.Context, request header, args any, result raft.RPCResponse) {
	h := header{kind: responseKinds[request.kind], from: t.member, to: request.from, call: request.call}
	if result.Error != nil {
		h.reject, h.err, result.Response = true, []byte(cmp.Or(result.Error.Error(), "unknown error")), nil
	}
	// WIRE: the index of a MsgAppResp is the last one that matches the leader's log, or else the rejected one.
	switch args := args.(type) {
	case *raft.AppendEntriesRequest:
		h.index = args.PrevLogEntry
		if resp, ok := result.Response.(*raft.AppendEntriesResponse); ok && resp.Success && request.kind != msgHeartbeat {
			h.index += uint64(len(args.Entries))
			t.members.observeEntries(args.Entries)
		}
	case *raft.InstallSnapshotRequest:
		h.index = args.LastLogIndex
		if resp, ok := result.Response.(*raft.InstallSnapshotResponse); ok && resp.Success {
			t.members.observeSnapshot(args)
		}
	case *raft.RequestVoteRequest:
		// If a concurrent heartbeat raises the term, Raft grants the vote under the previous one, in which it may have
		// voted for another candidate.
		resp, ok := result.Response.(*raft.RequestVoteResponse)
		h.unchecked = ok && resp.Granted && resp.Term < args.Term
	}
	key, response := callKey{h.to, h.call}, encode(h, result.Response)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.served[key], t.responded = response, append(t.responded, key)
	if len(t.responded) > maxResponses {
		delete(t.served, t.responded[0])
		t.responded = t.responded[1:]
	}
	if session.Err() == nil {
		t.client.Send(response)
	}
}
