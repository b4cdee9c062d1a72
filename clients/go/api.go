package sidecar

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	// The timeout is long because PUT /v1/peers waits for a disk write. Retrying sooner would only queue more requests
	// behind the first one.
	callTimeout = time.Minute
	dialTimeout = 5 * time.Second
	// Limits how much of an error response is read. The sidecar's error messages are a single line.
	maxErrorBytes = 4 << 10
	// Caps the socket buffers, because heartbeats cannot overtake data that is already buffered. Linux would otherwise
	// grow the buffers to several megabytes.
	socketBufferBytes = 128 << 10
)

// StatusError is an error response from the sidecar.
type StatusError struct {
	Status int
	// Text is the sidecar's error message.
	Text string
}

func (e *StatusError) Error() string {
	return fmt.Sprintf("the sidecar responded with %d: %s", e.Status, e.Text)
}

func hasStatus(err error, statuses ...int) bool {
	var statusErr *StatusError
	return errors.As(err, &statusErr) && slices.Contains(statuses, statusErr.Status)
}

// api is the HTTP client for the sidecar's API.
type api struct {
	base  string
	token func() (string, error)
	http  *http.Client
}

func newAPI(config Config) (*api, error) {
	// Bypass any HTTP proxy, because the sidecar runs next to the node.
	transport := &http.Transport{TLSClientConfig: config.TLS, WriteBufferSize: bufferBytes, ReadBufferSize: bufferBytes}
	dialer := &net.Dialer{Timeout: dialTimeout}
	dial := dialer.DialContext
	base := strings.TrimSuffix(config.URL, "/")
	parsed, err := url.Parse(base)
	switch {
	case err == nil && parsed.Scheme == "unix" && strings.HasPrefix(parsed.Path, "/"):
		path := parsed.Path
		base = "http://localhost"
		dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", path)
		}
	case err != nil || parsed.Scheme != "http" && parsed.Scheme != "https" || parsed.Host == "" || parsed.Path != "":
		return nil, fmt.Errorf("invalid sidecar URL %q: expected http(s)://HOST:PORT or unix:/PATH", config.URL)
	}
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		dialed, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		if tcp, ok := dialed.(*net.TCPConn); ok {
			if err := errors.Join(tcp.SetReadBuffer(socketBufferBytes), tcp.SetWriteBuffer(socketBufferBytes)); err != nil {
				return nil, errors.Join(err, tcp.Close())
			}
		}
		return &conn{Conn: dialed}, nil
	}
	return &api{base: base, token: config.Token, http: &http.Client{Transport: transport}}, nil
}

// do sends a request. It returns a StatusError for an error response.
func (a *api) do(ctx context.Context, method, path string, body io.Reader, headers ...string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, a.base+path, body)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	if a.token != nil {
		token, err := a.token()
		if err != nil {
			return nil, fmt.Errorf("cannot read the token: %w", err)
		}
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(token))
	}
	response, err := a.http.Do(request)
	if err != nil || response.StatusCode < 300 {
		return response, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxErrorBytes))
	if err != nil {
		return nil, err
	}
	var document struct{ Error string }
	if json.Unmarshal(text, &document) != nil || document.Error == "" {
		document.Error = string(text)
	}
	return nil, &StatusError{Status: response.StatusCode, Text: document.Error}
}

// call sends a short JSON request and decodes the response into result, if result is not nil.
func (a *api) call(ctx context.Context, method, path string, document, result any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var body io.Reader
	var headers []string
	if document != nil {
		text, err := json.Marshal(document)
		if err != nil {
			return err
		}
		body, headers = bytes.NewReader(text), []string{"Content-Type", "application/json"}
	}
	response, err := a.do(ctx, method, path, body, headers...)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if result == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(result)
}

func (a *api) close() {
	a.http.CloseIdleConnections()
}
