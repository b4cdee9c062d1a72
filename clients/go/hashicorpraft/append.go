package hashicorpraft

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// The sidecar's queues hold this much for each follower. Raft limits its batches only by the number of entries.
	maxInflightBytes = 8 << 20
	maxAppendBytes   = maxInflightBytes / raft.DefaultMaxRPCsInFlight

	// Upper bounds for the encoded size of a request and of an entry, without their byte slices.
	requestOverhead = 176
	entryOverhead   = 72
)

// AppendEntries implements [raft.Transport]. A batch above the size limit reaches the follower as several requests.
func (t *Transport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	to := t.members.resolve(id, target)
	if args.PrevLogEntry == 0 && args.PrevLogTerm == 0 && len(args.Entries) == 0 && args.LeaderCommitIndex == 0 {
		return t.send(header{kind: msgHeartbeat, to: to}, args).wait(resp)
	}
	return t.appendInParts(t.beforeAppend(to, args), *args, resp)
}

// beforeAppend records any new configuration in a request, and returns the request's header.
func (t *Transport) beforeAppend(to uint64, args *raft.AppendEntriesRequest) header {
	lastLogTerm := args.PrevLogTerm
	for _, entry := range args.Entries {
		lastLogTerm = max(lastLogTerm, entry.Term)
	}
	// The entries of earlier terms are history, which a leader sends to a follower that lags.
	if own := slices.IndexFunc(args.Entries, func(e *raft.Log) bool { return e.Term == args.Term }); own >= 0 {
		t.members.observeEntries(args.Entries[own:])
	}
	return header{kind: msgApp, to: to, unchecked: t.isStale(args.Term, lastLogTerm)}
}

// appendInParts sends one part at a time, until one is rejected. resp is the response to the last part sent.
func (t *Transport) appendInParts(h header, rest raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	for {
		part, fitting := rest, entriesWithin(&rest, t.sizeLimit(h.to))
		n := min(max(fitting, 1), len(rest.Entries))
		part.Entries, rest.Entries = rest.Entries[:n], rest.Entries[n:]
		if len(rest.Entries) > 0 {
			rest.PrevLogEntry, rest.PrevLogTerm = part.Entries[n-1].Index, part.Entries[n-1].Term
			// A follower commits up to the end of its own log, which may conflict with the leader's after this part.
			part.LeaderCommitIndex = min(part.LeaderCommitIndex, rest.PrevLogEntry)
		}
		var c *call
		if fitting == n {
			c = t.send(h, &part)
		} else {
			// The entry fits in no message, and rejecting it would stop replication for good.
			data := encode(header{kind: msgApp}, &part).Raftpb
			large := header{kind: msgSnap, to: h.to, term: part.Term, largeAppend: true, unchecked: true}
			c = t.transfer(large, nil, bytes.NewReader(data), int64(len(data)))
		}
		if err := c.wait(resp); err != nil || !resp.Success || len(rest.Entries) == 0 {
			return err
		}
	}
}

func (t *Transport) sizeLimit(to uint64) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return min(cmp.Or(t.sizeLimits[to], maxAppendBytes), t.client.MaxMessageBytes())
}

// entriesWithin returns how many of a request's entries fit in a message of the given size.
func entriesWithin(args *raft.AppendEntriesRequest, size int) int {
	size -= requestOverhead + len(args.ID) + len(args.Addr) + len(args.Leader)
	for i, entry := range args.Entries {
		if size -= entryOverhead + len(entry.Data) + len(entry.Extensions); size < 0 {
			return i
		}
	}
	return len(args.Entries)
}

// AppendEntriesPipeline implements [raft.Transport].
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	if t.config.MaxRPCsInFlight == 1 {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	p := &pipeline{
		t:  t,
		to: t.members.resolve(id, target),
		// Two more appends are in flight: the one that run awaits, and the one that is being added.
		inFlight: make(chan *future, t.config.MaxRPCsInFlight-2),
		results:  make(chan raft.AppendFuture, t.config.MaxRPCsInFlight),
	}
	p.open, p.close = context.WithCancel(context.Background())
	p.accepting, p.stopAccepting = context.WithCancel(p.open)
	go p.run()
	return p, nil
}

// A pipeline sends appends without waiting for their responses. One goroutine at a time may call AppendEntries.
type pipeline struct {
	t        *Transport
	to       uint64
	inFlight chan *future
	results  chan raft.AppendFuture

	open, accepting      context.Context
	close, stopAccepting context.CancelFunc
}

func (p *pipeline) AppendEntries(
	args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	if p.accepting.Err() != nil {
		return nil, raft.ErrPipelineShutdown
	}
	t, f := p.t, &future{start: time.Now(), args: args, resp: resp, done: make(chan struct{})}
	h := t.beforeAppend(p.to, args)
	if entriesWithin(args, min(t.sizeLimit(p.to), maxInflightBytes/t.config.MaxRPCsInFlight)) == len(args.Entries) {
		c := t.send(h, args)
		go func() {
			defer context.AfterFunc(p.open, func() { c.fail(raft.ErrPipelineShutdown) })()
			f.complete(c.wait(resp))
		}()
	} else {
		f.complete(t.appendInParts(h, *args, resp))
	}
	select {
	case p.inFlight <- f:
		return f, nil
	case <-p.accepting.Done():
		return nil, raft.ErrPipelineShutdown
	}
}

// run publishes the results in order.
func (p *pipeline) run() {
	for p.open.Err() == nil {
		select {
		case f := <-p.inFlight:
			if f.Error() != nil || !f.resp.Success {
				p.stopAccepting() // Raft reads no further results, so AppendEntries would block forever.
			}
			select {
			case p.results <- f:
			case <-p.open.Done():
			}
		case <-p.open.Done():
		}
	}
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.results }

func (p *pipeline) Close() error {
	p.close()
	return nil
}

// A future is the result of a pipelined append.
type future struct {
	start time.Time
	args  *raft.AppendEntriesRequest
	resp  *raft.AppendEntriesResponse
	done  chan struct{}
	err   error
}

func (f *future) complete(err error) {
	if f.err = err; err != nil {
		// Raft ignores the error, and would take the response to an earlier part for that of the whole batch.
		*f.resp = raft.AppendEntriesResponse{}
	}
	close(f.done)
}

func (f *future) Error() error                          { <-f.done; return f.err }
func (f *future) Start() time.Time                      { return f.start }
func (f *future) Request() *raft.AppendEntriesRequest   { return f.args }
func (f *future) Response() *raft.AppendEntriesResponse { return f.resp }
