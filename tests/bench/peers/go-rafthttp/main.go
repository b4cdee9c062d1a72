// Command go-rafthttp benchmarks etcd's transport with the same messages, windows and output format as rafthttp-bench.
// It runs two rafthttp.Transports in one process over loopback. Version-specific code is in etcd.go and etcd34.go.
package main

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"sort"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	sender         = 1
	receiver       = 2
	arrivalTimeout = 100 * time.Second

	// When the window is full, the sender waits until 1/refillDivisor of it is free. WindowedLoad uses the same value.
	refillDivisor = 8
)

// epoch is the reference time for message timestamps, which use the monotonic clock.
var epoch = time.Now()

func nanos() int64 { return int64(time.Since(epoch)) }

type kind int

const (
	other kind = iota
	app
	heartbeat
)

// node is a fake Raft node that counts messages and records the latencies of one message kind. Each etcd version wraps
// it in a raftNode.
type node struct {
	msgApps   *arrivals
	paced     *arrivals
	pacedKind kind
	latencies []int64

	// steps, if not nil, hands each message to one goroutine. Like the channels of raft.Node, it has no buffer.
	steps chan step
}

type step struct {
	kind  kind
	stamp []byte
}

func (n *node) startRaftGoroutine() {
	n.steps = make(chan step)
	go func() {
		for s := range n.steps {
			n.arrived(s.kind, s.stamp)
		}
	}()
}

func (n *node) step(k kind, stamp []byte) {
	if n.steps == nil {
		n.arrived(k, stamp)
	} else {
		n.steps <- step{k, stamp}
	}
}

// arrived records a received message. The stamp argument contains the time at which the message was sent.
func (n *node) arrived(k kind, stamp []byte) {
	if n.latencies != nil && k == n.pacedKind {
		n.latencies = append(n.latencies, nanos()-int64(binary.LittleEndian.Uint64(stamp)))
		n.paced.add()
	} else if k == app {
		n.msgApps.add()
	}
}

// listen starts a member and returns its URL. The member uses mutual TLS unless tlsDir is empty.
func listen(id uint64, n *node, tlsDir, snapshotDir string) (transport, string) {
	t := newTransport(id, n, snapshotDir)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	fail(err)
	scheme := "http://"
	if tlsDir != "" {
		t.TLSInfo.CertFile = filepath.Join(tlsDir, "member.pem")
		t.TLSInfo.KeyFile = filepath.Join(tlsDir, "member.key")
		t.TLSInfo.TrustedCAFile = filepath.Join(tlsDir, "ca.pem")
		t.TLSInfo.ClientCertAuth = true
		config, err := t.TLSInfo.ServerConfig()
		fail(err)
		// etcd offers HTTP/2 for gRPC, but its Raft traffic uses HTTP/1.1.
		config.NextProtos = nil
		l, scheme = tls.NewListener(l, config), "https://"
	}
	fail(t.Start())
	go http.Serve(l, t.Handler())
	return t, scheme + l.Addr().String()
}

func fail(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

type bench struct {
	size, entries int
	window        uint64
	from          transport
	to            *node
	index         uint64
	captured      []message
	proposals     bool
}

// readMessages reads a file written by the Java class Capture. Each message is prefixed with its length as a big-endian
// uint32.
func readMessages(file string) (messages []message) {
	rest, err := os.ReadFile(file)
	fail(err)
	for len(rest) > 0 {
		end := 4 + binary.BigEndian.Uint32(rest)
		messages, rest = append(messages, unmarshal(rest[4:end])), rest[end:]
	}
	return messages
}

// loopbackBytes returns the number of bytes transferred over the loopback interface, or 0 if it is unavailable. It
// reads the same kernel counter as the Java class WireBytes.
func loopbackBytes() float64 {
	interfaces, _ := os.ReadFile("/proc/net/dev")
	found := regexp.MustCompile(`(?m)^\s*lo:\s*(\d+)`).FindSubmatch(interfaces)
	if found == nil {
		return 0
	}
	bytes, err := strconv.ParseFloat(string(found[1]), 64)
	fail(err)
	return bytes
}

// wire formats the loopback bytes per message. start is the byte count at the beginning of the run.
func wire(start float64, count uint64) string {
	bytes := loopbackBytes() - start
	if bytes == 0 {
		return ""
	}
	return fmt.Sprintf("  wire %.1f B/msg", bytes/float64(count))
}

func stamped(size int, at int64) []byte {
	data := make([]byte, size)
	binary.LittleEndian.PutUint64(data, uint64(at))
	return data
}

func (b *bench) msgApp(at int64) message {
	first := b.index
	b.index += uint64(b.entries)
	if b.captured != nil {
		return b.captured[first%uint64(len(b.captured))]
	}
	if b.proposals {
		return newMsgProp(b.entries, b.size, at)
	}
	return newMsgApp(first, b.entries, b.size, at)
}

// saturate sends whole windows of MsgApps for at least the given time, and waits for all of them to arrive. It returns
// their number and the elapsed time in seconds.
func (b *bench) saturate(seconds float64) (n uint64, elapsed float64) {
	base := b.to.msgApps.load()
	start := time.Now()
	at := nanos()
	refill := b.window / refillDivisor
	if refill == 0 {
		refill = 1
	}
	for ; n == 0 || n%b.window != 0 || time.Since(start).Seconds() < seconds; n++ {
		if n-(b.to.msgApps.load()-base) >= b.window {
			b.to.msgApps.await(base + n - b.window + refill)
		}
		b.from.Send([]message{b.msgApp(at)})
	}
	b.to.msgApps.await(base + n)
	return n, time.Since(start).Seconds()
}

// transfer sends a file as a snapshot, deletes the copy, and returns the result line.
func (b *bench) transfer(file string, to transport) string {
	b.index++
	data, err := os.Open(file)
	fail(err)
	defer data.Close()
	info, err := data.Stat()
	fail(err)
	start, before := time.Now(), cpuMicros()
	if !sendSnapshot(b.from, b.index, io.NopCloser(data), info.Size()) {
		fail(fmt.Errorf("failed to send snapshot %d", b.index))
	}
	seconds, millis := time.Since(start).Seconds(), (cpuMicros()-before)/1e3
	received, err := to.Snapshotter.DBFilePath(b.index)
	fail(err)
	fail(os.Remove(received))
	mb := float64(info.Size()) / 1e6
	return fmt.Sprintf(name+" snapshot size=%d  %.1f MB/s  cpu %.2f ms/MB", info.Size(), mb/seconds, millis/mb)
}

// arrivals counts messages and wakes a single waiting goroutine when the count reaches its target.
type arrivals struct {
	count, wakeAt uint64
	wake          chan struct{}
}

func newNode(paced kind) *node {
	counter := func() *arrivals { return &arrivals{wake: make(chan struct{}, 1)} }
	return &node{msgApps: counter(), paced: counter(), pacedKind: paced}
}

func (a *arrivals) load() uint64 { return atomic.LoadUint64(&a.count) }

func (a *arrivals) add() {
	if atomic.AddUint64(&a.count, 1) == atomic.LoadUint64(&a.wakeAt) {
		select {
		case a.wake <- struct{}{}:
		default:
		}
	}
}

func (a *arrivals) await(target uint64) {
	atomic.StoreUint64(&a.wakeAt, target)
	timeout := time.NewTimer(arrivalTimeout)
	defer timeout.Stop()
	for a.load() < target {
		select {
		case <-a.wake:
		case <-timeout.C:
			fail(fmt.Errorf("lost %d messages", target-a.load()))
		}
	}
}

// pace sends messages at a fixed rate while more returns true, and returns the sorted latencies. The load is open-loop.
// To correct for coordinated omission, time spent blocked in a send is added to the latency of later messages.
func (b *bench) pace(rate int, newMessage func(int64) message, more func() bool) []int64 {
	interval := time.Second / time.Duration(rate)
	b.to.latencies = b.to.latencies[:0]
	target := b.to.paced.load()
	var sendDelay int64
	for due := time.Now().Add(interval); more(); due = due.Add(interval) {
		for time.Now().Before(due) {
			time.Sleep(time.Until(due))
		}
		start := nanos()
		b.from.Send([]message{newMessage(start - sendDelay)})
		if sendDelay += nanos() - start - int64(interval); sendDelay < 0 {
			sendDelay = 0
		}
		target++
	}
	b.to.paced.await(target)
	all := append([]int64(nil), b.to.latencies...)
	sort.Slice(all, func(i, j int) bool { return all[i] < all[j] })
	return all
}

func percentiles(sorted []int64) string {
	at := func(p float64) float64 { return float64(sorted[int(p*float64(len(sorted)-1))]) / 1e3 }
	return fmt.Sprintf("n=%d p50=%.1fus p99=%.1fus p999=%.1fus max=%.1fus", len(sorted), at(.5), at(.99), at(.999), at(1))
}

func cpuMicros() float64 {
	micros, _ := usage()
	return micros
}

// usage returns the cumulative CPU time and context switches of all threads, including exited ones.
func usage() (micros, switches float64) {
	var u syscall.Rusage
	fail(syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return float64(u.Utime.Sec+u.Stime.Sec)*1e6 + float64(u.Utime.Usec+u.Stime.Usec), float64(u.Nvcsw + u.Nivcsw)
}

// oneAtATime sends MsgApps for the given duration with one message in flight.
func (b *bench) oneAtATime(seconds int) {
	end := time.Now().Add(time.Duration(seconds) * time.Second)
	for target := b.to.paced.load() + 1; time.Now().Before(end); target++ {
		b.from.Send([]message{b.msgApp(nanos())})
		b.to.paced.await(target)
	}
}

func times(n uint64) func() bool {
	return func() bool {
		n--
		return n != ^uint64(0)
	}
}

func main() {
	mode := "throughput"
	args := os.Args[1:]
	if len(args) > 0 && args[0][0] != '-' {
		mode, args = args[0], args[1:]
	}
	flags := flag.NewFlagSet(mode, flag.ExitOnError)
	size := flags.Int("size", 128, "entry payload size in bytes, at least 8")
	entries := flags.Int("entries", 1, "entries per message")
	window := flags.Uint64("window", 2048, "maximum messages in flight; must be below etcd's buffer size of 4,096")
	rate := flags.Int("rate", 2000, "messages per second in paced mode")
	warmUp := flags.Int("warm-up", 8, "warm-up time in seconds")
	seconds := flags.Float64("seconds", 3, "duration of a run in seconds")
	runs := flags.Int("runs", 3, "number of runs")
	messages := flags.String("messages", "",
		"file containing the messages to replay (generated by rafthttp-bench compare)")
	onDemand := flags.Bool("on-demand", false,
		"print \"ready\" and read a line from standard input before each run; exit on EOF")
	raftGoroutine := flags.Bool("raft-goroutine", false,
		"hand each message to one goroutine over a channel, as raft.Node.Step does")
	proposals := flags.Bool("proposals", false, "send MsgProp instead of MsgApp, as a follower does")
	hasTLS := flags.Bool("tls", false, "use mutual TLS")
	certDir := flags.String("certificates", ".", "directory containing member.pem, member.key and ca.pem")
	file := flags.String("file", "", "file to send as a snapshot; it is received in the same directory")
	fail(flags.Parse(args))

	to := newNode(app)
	if *raftGoroutine {
		to.startRaftGoroutine()
	}
	if mode == "mixed" {
		to.pacedKind = heartbeat
	}
	if mode == "paced" || mode == "mixed" {
		to.latencies = make([]int64, 0, 1<<20)
	}
	tlsDir := ""
	if *hasTLS {
		tlsDir = *certDir
	}
	t1, u1 := listen(sender, newNode(app), tlsDir, "")
	t2, u2 := listen(receiver, to, tlsDir, filepath.Dir(*file))
	t1.AddPeer(receiver, []string{u2})
	t2.AddPeer(sender, []string{u1})
	// Sleep because etcd does not signal when its streams are attached.
	time.Sleep(1500 * time.Millisecond)
	b := &bench{size: *size, entries: *entries, window: *window, from: t1, to: to, proposals: *proposals}

	input := bufio.NewReader(os.Stdin)
	started := 0
	next := func() bool {
		if started == *runs {
			return false
		}
		if *onDemand {
			fmt.Println("ready")
			if _, err := input.ReadString('\n'); err != nil {
				return false
			}
		}
		started++
		return true
	}

	switch mode {
	case "throughput":
		b.saturate(float64(*warmUp))
		for next() {
			bytes, before := loopbackBytes(), cpuMicros()
			count, elapsed := b.saturate(*seconds)
			fmt.Printf(name+" size=%d entries=%d n=%d  %s  cpu %.2f us/msg%s\n", *size, *entries, count,
				b.rates(count, elapsed), (cpuMicros()-before)/float64(count), wire(bytes, count))
		}
	case "replay":
		b.captured, b.entries = readMessages(*messages), 1
		b.saturate(float64(*warmUp))
		for next() {
			bytes, before := loopbackBytes(), cpuMicros()
			count, elapsed := b.saturate(*seconds)
			fmt.Printf(name+" replay n=%d  %.0f msg/s  cpu %.2f us/msg%s\n", count, float64(count)/elapsed,
				(cpuMicros()-before)/float64(count), wire(bytes, count))
		}
	case "paced":
		b.oneAtATime(*warmUp)
		settled := time.Now().Add(time.Second)
		b.pace(*rate, b.msgApp, func() bool { return *warmUp > 0 && time.Now().Before(settled) })
		for next() {
			n := uint64(float64(*rate) * *seconds)
			micros, switches := usage()
			latencies := b.pace(*rate, b.msgApp, times(n))
			microsAfter, switchesAfter := usage()
			fmt.Printf(name+" paced size=%d rate=%d %s  cpu %.2f us/msg  %.2f switches/msg\n", *size, *rate,
				percentiles(latencies), (microsAfter-micros)/float64(n), (switchesAfter-switches)/float64(n))
		}
	case "mixed":
		b.saturate(float64(*warmUp))
		for next() {
			done := make(chan string, 1)
			go func() { done <- b.rates(b.saturate(*seconds)) }()
			latencies := percentiles(b.pace(*rate, newHeartbeat, func() bool { return len(done) == 0 }))
			fmt.Printf(name+" mixed size=%d rate=%d %s  %s\n", *size, *rate, latencies, <-done)
		}
	case "snapshot":
		for start := time.Now(); time.Since(start).Seconds() < float64(*warmUp); {
			b.transfer(*file, t2)
		}
		for next() {
			fmt.Println(b.transfer(*file, t2))
		}
	default:
		fail(fmt.Errorf("unknown mode %q: must be throughput, replay, paced, mixed or snapshot", mode))
	}
}

func (b *bench) rates(count uint64, seconds float64) string {
	return fmt.Sprintf("%.0f msg/s  %.1f MB/s", float64(count)/seconds,
		float64(count)*float64(b.size)*float64(b.entries)/seconds/1e6)
}
