// Command proxy runs httputil.ReverseProxy in front of one member.
//
// Usage: proxy default|best ADDRESS TLS-ADDRESS MEMBER-ADDRESS
package main

import (
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
)

func main() {
	var proxy http.Handler = httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: os.Args[4]})
	if os.Args[1] == "best" {
		proxy = fullDuplex(proxy)
	}
	go func() { log.Fatal(http.ListenAndServeTLS(os.Args[3], "tls.pem", "tls.pem.key", proxy)) }()
	log.Fatal(http.ListenAndServe(os.Args[2], proxy))
}
