// Command chains prints random certificate chains with the verdicts of crypto/x509, which etcd uses. GoChainsIT compares
// them with the verdicts of our trust manager.
//
// The seed determines everything but the keys, the signatures and the time. Each line of the output is a JSON object.
package main

import (
	"bufio"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/big"
	"math/rand"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"
)

// maxCAs is the length of the longest path, without its leaf.
const maxCAs = 4

// A chain is one line of the output.
type chain struct {
	Description string   `json:"description"`
	Trusted     [][]byte `json:"trusted"`
	Presented   [][]byte `json:"presented"` // the leaf comes first
	AsServer    string   `json:"asServer"`  // Go's error, or empty
	AsClient    string   `json:"asClient"`
	Features    []string `json:"features"` // see features
}

// An identity is a name and a key. A CA may have several certificates.
type identity struct {
	name         string
	key          crypto.Signer
	certificates []*x509.Certificate
}

type generator struct {
	*rand.Rand
	keys   [maxCAs + 1][]crypto.Signer // by level, so that the keys of one chain differ
	serial int64
	now    time.Time
}

func main() {
	seed := flag.Int64("seed", 1, "seed of the random generator")
	count := flag.Int("count", 100, "number of chains")
	flag.Parse()

	g := &generator{Rand: rand.New(rand.NewSource(*seed)), now: time.Now()}
	for level := range g.keys {
		g.keys[level] = newKeys()
	}
	out := bufio.NewWriter(os.Stdout)
	encoder := json.NewEncoder(out)
	for range *count {
		check(encoder.Encode(g.chain()))
	}
	check(out.Flush())
}

func newKeys() []crypto.Signer {
	rsaKey := must(rsa.GenerateKey(cryptorand.Reader, 2048))
	_, edKey, err := ed25519.GenerateKey(cryptorand.Reader)
	check(err)
	ecKey := must(ecdsa.GenerateKey(elliptic.P256(), cryptorand.Reader))
	return []crypto.Signer{rsaKey, ecKey, edKey}
}

func (g *generator) chain() chain {
	cas := make([]*identity, 1+g.Intn(maxCAs))
	for level := range cas {
		ca := &identity{name: fmt.Sprint("level ", level), key: pick(g, g.keys[level]...)}
		cas[level] = ca
		issuer := cas[max(0, level-1)]
		if g.oneIn(30) {
			ca.name = issuer.name // self-issued, as in a key rollover
		}
		g.issue(g.caTemplate(level), ca, issuer)
		if g.oneIn(6) {
			g.issue(g.caTemplate(level), ca, issuer)
		}
	}
	member := &identity{name: "a member", key: pick(g, g.keys[maxCAs]...)}
	if g.oneIn(8) {
		member.name = pick(g, "member", "1", "n.corp.example", "n.other.example")
	}
	leaf := g.issue(g.leafTemplate(), member, cas[len(cas)-1])
	trusted, intermediates := g.distribute(cas)
	if g.oneIn(50) {
		trusted = append(trusted, leaf)
	}

	presented := append([]*x509.Certificate{leaf}, intermediates...)
	return chain{
		Description: "trusted:" + describe(trusted) + "\npresented:" + describe(presented),
		Trusted:     encode(trusted),
		Presented:   encode(presented),
		AsServer:    verify(leaf, trusted, intermediates, x509.ExtKeyUsageServerAuth),
		AsClient:    verify(leaf, trusted, intermediates, x509.ExtKeyUsageClientAuth),
		Features:    features(leaf, trusted, intermediates),
	}
}

// distribute chooses the contents of the trusted CA file, and the CAs that the peer presents in which order.
func (g *generator) distribute(cas []*identity) (trusted, presented []*x509.Certificate) {
	for level, ca := range slices.Backward(cas) {
		for _, certificate := range ca.certificates {
			if g.oneIn(12) || level == 0 && (len(trusted) == 0 || g.oneIn(2)) {
				trusted = append(trusted, certificate)
			}
			if level > 0 && !g.oneIn(40) || level == 0 && g.oneIn(4) {
				presented = append(presented, certificate)
			}
		}
	}
	if g.oneIn(3) {
		g.Shuffle(len(presented), func(i, j int) { presented[i], presented[j] = presented[j], presented[i] })
	}
	return trusted, presented
}

func (g *generator) caTemplate(level int) *x509.Certificate {
	t := &x509.Certificate{BasicConstraintsValid: true, IsCA: !g.oneIn(60), MaxPathLen: -1}
	t.KeyUsage = pick(g, x509.KeyUsageCertSign, x509.KeyUsageCertSign|x509.KeyUsageDigitalSignature, 0)
	if g.oneIn(60) {
		t.KeyUsage = x509.KeyUsageDigitalSignature
	}
	if t.IsCA && g.oneIn(6) {
		t.MaxPathLen = g.Intn(maxCAs)
		t.MaxPathLenZero = t.MaxPathLen == 0
	}
	t.ExtKeyUsage = g.extendedKeyUsage(8)
	// If only one of two copies of a root has a name, Go 1.26 loops until its limit on signatures, and misses valid paths.
	if level > 0 && g.oneIn(20) {
		t.DNSNames = []string{pick(g, "ca.corp.example", "ca.other.example")}
	}
	if g.oneIn(2) {
		return t
	}
	ranges := []string{"10.0.0.0/8", "10.0.0.0/8", "10.1.0.0/16", "11.0.0.0/8", "0.0.0.0/0", "::/0", "fd00::/8", "fd00:1::/32"}
	domains := []string{"example", "corp.example", "corp.example", ".corp.example", "a.corp.example", "Other.Example"}
	mailboxes := append([]string{"n@corp.example"}, domains...)
	t.PermittedDNSDomainsCritical = g.oneIn(2)
	t.PermittedIPRanges, t.ExcludedIPRanges = networks(g.some(ranges, 3)), networks(g.some(ranges, 6))
	t.PermittedDNSDomains, t.ExcludedDNSDomains = g.some(domains, 3), g.some(domains, 6)
	t.PermittedURIDomains, t.ExcludedURIDomains = g.some(domains, 10), g.some(domains, 10)
	t.PermittedEmailAddresses, t.ExcludedEmailAddresses = g.some(mailboxes, 10), g.some(mailboxes, 10)
	return t
}

func (g *generator) leafTemplate() *x509.Certificate {
	t := &x509.Certificate{BasicConstraintsValid: g.oneIn(2), ExtKeyUsage: g.extendedKeyUsage(4)}
	t.KeyUsage = pick(g, x509.KeyUsageDigitalSignature, x509.KeyUsageDigitalSignature, x509.KeyUsageKeyEncipherment, 0)
	for _, address := range g.some([]string{"10.1.2.3", "10.2.0.1", "11.0.0.1", "fd00:1::1", "fd77::1"}, 2) {
		t.IPAddresses = append(t.IPAddresses, net.ParseIP(address))
	}
	t.DNSNames = g.some([]string{
		"n.a.corp.example", "N.Corp.Example", "corp.example", "*.corp.example", "n.other.example", "notcorp.example",
	}, 2)
	for _, uri := range g.some([]string{
		"spiffe://corp.example/n", "spiffe://a.corp.example/n", "https://n@other.example:2380", "https://10.1.2.3/", "urn:n",
	}, 6) {
		t.URIs = append(t.URIs, must(url.Parse(uri)))
	}
	t.EmailAddresses = g.some([]string{"n@corp.example", "m@corp.example", "n@a.corp.example", "n@other.example"}, 8)
	return t
}

func (g *generator) extendedKeyUsage(oneIn int) []x509.ExtKeyUsage {
	if !g.oneIn(oneIn) {
		return nil
	}
	server, client := x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth
	return pick(g, [][]x509.ExtKeyUsage{
		{server, client}, {server, client}, {server}, {client}, {x509.ExtKeyUsageAny}, {x509.ExtKeyUsageEmailProtection},
	}...)
}

// issue completes a template with a validity period and a signature, and adds the certificate to its subject.
func (g *generator) issue(t *x509.Certificate, subject, issuer *identity) *x509.Certificate {
	g.serial++
	t.SerialNumber = big.NewInt(g.serial)
	t.Subject = pkix.Name{CommonName: subject.name}
	// Each boundary is at least a day away, so that no verdict changes while the test runs.
	from, until := -10, 1+g.Intn(100)
	if g.oneIn(30) {
		from = pick(g, -10, 2)
		until = from + 5
	}
	t.NotBefore, t.NotAfter = g.now.AddDate(0, 0, from), g.now.AddDate(0, 0, until)
	t.SignatureAlgorithm = g.signatureAlgorithm(issuer.key)

	parent := &x509.Certificate{Subject: pkix.Name{CommonName: issuer.name}}
	der := must(x509.CreateCertificate(cryptorand.Reader, t, parent, subject.key.Public(), issuer.key))
	if g.oneIn(100) {
		der[len(der)-2] ^= 1 // damages the signature
	}
	certificate := must(x509.ParseCertificate(der))
	subject.certificates = append(subject.certificates, certificate)
	return certificate
}

func (g *generator) signatureAlgorithm(key crypto.Signer) x509.SignatureAlgorithm {
	isSHA1 := g.oneIn(20)
	switch key.(type) {
	case *rsa.PrivateKey:
		if isSHA1 {
			return x509.SHA1WithRSA
		}
		return pick(g, x509.SHA256WithRSA, x509.SHA512WithRSA, x509.SHA256WithRSAPSS)
	case *ecdsa.PrivateKey:
		if isSHA1 {
			return x509.ECDSAWithSHA1
		}
		return pick(g, x509.ECDSAWithSHA256, x509.ECDSAWithSHA384)
	default:
		return x509.PureEd25519
	}
}

func verify(leaf *x509.Certificate, trusted, intermediates []*x509.Certificate, usage x509.ExtKeyUsage) string {
	options := x509.VerifyOptions{Roots: pool(trusted), Intermediates: pool(intermediates), KeyUsages: []x509.ExtKeyUsage{usage}}
	if _, err := leaf.Verify(options); err != nil {
		return err.Error()
	}
	return ""
}

// features lists the properties of a chain for which our trust manager may be stricter than Go.
func features(leaf *x509.Certificate, trusted, intermediates []*x509.Certificate) []string {
	found := []string{}
	add := func(feature string, isPresent bool) {
		if isPresent && !slices.Contains(found, feature) {
			found = append(found, feature)
		}
	}
	constrained := map[string]bool{}
	for _, ca := range slices.Concat(trusted, intermediates) {
		hasDomains := len(ca.PermittedDNSDomains)+len(ca.ExcludedDNSDomains) > 0
		add("constrained common name", hasDomains && len(leaf.DNSNames) == 0 && !strings.ContainsAny(leaf.Subject.CommonName, " 1"))
		for _, uri := range leaf.URIs {
			add("permitted subdomain", isSubdomain(uri.Hostname(), ca.PermittedURIDomains))
		}
		for _, mailbox := range leaf.EmailAddresses {
			add("permitted subdomain", isSubdomain(mailbox[strings.Index(mailbox, "@")+1:], ca.PermittedEmailAddresses))
		}
		if hasNameConstraints(ca) && !isSignedBy(ca, ca) && slices.Contains(intermediates, ca) {
			constrained[string(ca.RawSubjectPublicKeyInfo)] = true
			add("intermediate with IP ranges", len(ca.PermittedIPRanges)+len(ca.ExcludedIPRanges) > 0)
		}
	}
	for _, ca := range slices.Concat(trusted, intermediates) {
		add("CA with several certificates", slices.ContainsFunc(slices.Concat(trusted, intermediates), func(other *x509.Certificate) bool {
			return !ca.Equal(other) && slices.Equal(ca.RawSubjectPublicKeyInfo, other.RawSubjectPublicKeyInfo)
		}))
	}
	add("several constrained intermediates", len(constrained) > 1)
	for _, ca := range trusted {
		add("trusted intermediate and its issuer", slices.ContainsFunc(trusted, func(issuer *x509.Certificate) bool {
			return !slices.Equal(ca.RawSubjectPublicKeyInfo, issuer.RawSubjectPublicKeyInfo) && isSignedBy(ca, issuer)
		}))
	}
	return found
}

func isSubdomain(host string, domains []string) bool {
	return slices.ContainsFunc(domains, func(domain string) bool { return strings.HasSuffix(host, "."+strings.ToLower(domain)) })
}

func isSignedBy(c, issuer *x509.Certificate) bool {
	return issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

func hasNameConstraints(c *x509.Certificate) bool {
	return slices.ContainsFunc(c.Extensions, func(e pkix.Extension) bool { return e.Id.String() == "2.5.29.30" })
}

func describe(certificates []*x509.Certificate) string {
	var text strings.Builder
	for _, c := range certificates {
		fmt.Fprintf(&text, "\n  %x %q by %q, %v, %s to %s", c.SerialNumber, c.Subject.CommonName, c.Issuer.CommonName,
			c.SignatureAlgorithm, c.NotBefore.Format(time.DateOnly), c.NotAfter.Format(time.DateOnly))
		fmt.Fprintf(&text, ", CA %v, path length %d, key usage %b", c.IsCA, c.MaxPathLen, c.KeyUsage)
		for _, field := range []struct {
			label  string
			values any
		}{
			{"extended key usage", c.ExtKeyUsage},
			{"IP", c.IPAddresses}, {"+IP", c.PermittedIPRanges}, {"-IP", c.ExcludedIPRanges},
			{"DNS", c.DNSNames}, {"+DNS", c.PermittedDNSDomains}, {"-DNS", c.ExcludedDNSDomains},
			{"URI", c.URIs}, {"+URI", c.PermittedURIDomains}, {"-URI", c.ExcludedURIDomains},
			{"email", c.EmailAddresses}, {"+email", c.PermittedEmailAddresses}, {"-email", c.ExcludedEmailAddresses},
		} {
			if values := fmt.Sprint(field.values); values != "[]" {
				fmt.Fprintf(&text, ", %s %s", field.label, values)
			}
		}
	}
	return text.String()
}

func (g *generator) oneIn(n int) bool { return g.Intn(n) == 0 }

// some returns one or two of the values with the given odds, and otherwise none.
func (g *generator) some(values []string, oneIn int) (picked []string) {
	if g.oneIn(oneIn) {
		for _, i := range g.Perm(len(values))[:1+g.Intn(2)] {
			picked = append(picked, values[i])
		}
	}
	return picked
}

func pick[T any](g *generator, values ...T) T { return values[g.Intn(len(values))] }

func networks(ranges []string) (parsed []*net.IPNet) {
	for _, text := range ranges {
		_, network, err := net.ParseCIDR(text)
		check(err)
		parsed = append(parsed, network)
	}
	return parsed
}

func pool(certificates []*x509.Certificate) *x509.CertPool {
	p := x509.NewCertPool()
	for _, c := range certificates {
		p.AddCert(c)
	}
	return p
}

func encode(certificates []*x509.Certificate) (der [][]byte) {
	for _, c := range certificates {
		der = append(der, c.Raw)
	}
	return der
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
