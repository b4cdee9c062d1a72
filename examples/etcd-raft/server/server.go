// Package server contains the command-line parsing and HTTP serving shared by the example stores in Go.
package server

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"rafthttp.dev/sidecar"
)

// Options holds the command-line options.
type Options struct {
	Sidecar      sidecar.Config
	Members      map[uint64][]string
	Data, Listen string
}

// ParseOptions parses the command line, including any flags defined by the caller.
func ParseOptions() (Options, error) {
	o := Options{Members: map[uint64][]string{}}
	id := flag.String("id", "1", "member ID in hexadecimal; must match the sidecar's member ID")
	cluster := flag.String("cluster", "1", "cluster ID in hexadecimal")
	members := flag.String("members", "", "peer URLs of all members (ID=URL,...)")
	flag.StringVar(&o.Sidecar.URL, "node", "http://127.0.0.1:2381", "the sidecar's --listen-node address")
	flag.StringVar(&o.Sidecar.TokenFile, "node-token-file", "", "file containing the sidecar's bearer token")
	flag.Func("node-trusted-ca-file", "CA certificates (PEM) for an https --node", func(path string) (err error) {
		o.Sidecar.TLS, err = trusting(path)
		return err
	})
	flag.StringVar(&o.Data, "data", "data", "data directory")
	flag.StringVar(&o.Listen, "listen", "127.0.0.1:8080", "address to listen on for client requests")
	flag.Parse()
	var err error
	if o.Sidecar.Member, err = ParseID(*id); err != nil {
		return o, fmt.Errorf("--id: %w", err)
	}
	if o.Sidecar.Cluster, err = ParseID(*cluster); err != nil {
		return o, fmt.Errorf("--cluster: %w", err)
	}
	for entry := range strings.SplitSeq(*members, ",") {
		hex, url, _ := strings.Cut(entry, "=")
		member, err := ParseID(hex)
		if err != nil || url == "" {
			return o, fmt.Errorf("invalid --members entry %q: expected ID=URL with a hexadecimal ID", entry)
		}
		o.Members[member] = []string{url}
	}
	return o, nil
}

// trusting returns a TLS configuration that trusts only the certificates in a PEM file.
func trusting(path string) (*tls.Config, error) {
	pem, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	// Some editors add a byte order mark, which would hide the certificate that follows it.
	if !roots.AppendCertsFromPEM(bytes.ReplaceAll(pem, []byte("\ufeff"), nil)) {
		return nil, errors.New("the file contains no PEM certificate")
	}
	return &tls.Config{RootCAs: roots}, nil
}

// Peers converts the members' URLs for the sidecar client.
func Peers(urls map[uint64][]string) []sidecar.Peer {
	var peers []sidecar.Peer
	for id, each := range urls {
		peers = append(peers, sidecar.Peer{ID: id, URLs: each})
	}
	return peers
}

// ExitIfRejected takes the error of a stopped sidecar client. If the member was removed or the sidecar belongs to
// another member, it exits with status 3, which indicates that a restart will not help.
func ExitIfRejected(err error) {
	if !errors.Is(err, sidecar.ErrClosed) {
		log.Print(err)
		os.Exit(3)
	}
}

// ParseID parses a hexadecimal member or cluster ID.
func ParseID(hex string) (uint64, error) {
	id, err := strconv.ParseUint(hex, 16, 64)
	if err != nil {
		return 0, fmt.Errorf("invalid ID %q: expected 1 to 16 hexadecimal digits", hex)
	}
	return id, nil
}

// A Handler handles a request. It receives the {name} path value and the request body. If it returns an error, the
// response status is 503.
type Handler func(ctx context.Context, name, body string) (string, error)

func (do Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
	text := ""
	if err == nil {
		text, err = do(r.Context(), r.PathValue("name"), string(body))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprint(w, text)
}

// Serve serves client requests, with handlers keyed by http.ServeMux pattern. It returns nil on SIGTERM or SIGINT, but
// the HTTP server keeps running in the background until the process exits. A second signal terminates the process
// immediately.
func Serve(address string, handlers map[string]Handler) error {
	mux := http.NewServeMux()
	for pattern, handler := range handlers {
		mux.Handle(pattern, handler)
	}
	signaled, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	failed := make(chan error, 1)
	go func() { failed <- http.ListenAndServe(address, mux) }()
	select {
	case err := <-failed:
		return err
	case <-signaled.Done():
		return nil
	}
}
