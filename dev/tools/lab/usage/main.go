// Command usage runs its arguments, which start metrics-server, behind an HTTPS proxy for the kubelets.
//
// A lab node's cgroup has no memory controller, so its kubelet reports no memory usage, and metrics-server discards the
// whole sample. The proxy passes each scrape on with its token, verifies the kubelet's certificate with the cluster's
// CA as metrics-server would, and replaces the node's memory usage with the machine's, and each container's with 1 MiB.
// From version 0.9, metrics-server is ready only if it has samples of both nodes and pods (pkg/storage/storage.go).
package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"time"
)

const (
	clusterCA = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt"
	proxyCA   = "/tmp/proxy-ca.crt"
)

var (
	nodeMemory      = regexp.MustCompile(`(?m)^(node_memory_working_set_bytes) 0\b`)
	containerMemory = regexp.MustCompile(`(?m)^(container_memory_working_set_bytes\{.*\}) 0\b`)
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatalf("usage: %v", err)
	}

	return value
}

// tunnels is a listener for the connections that CONNECT requests have opened.
type tunnels chan net.Conn

func (t tunnels) Accept() (net.Conn, error) { return <-t, nil }
func (tunnels) Close() error                { return nil }
func (tunnels) Addr() net.Addr              { return &net.TCPAddr{} }

func main() {
	public, key, _ := ed25519.GenerateKey(nil)
	end := time.Now().AddDate(1, 0, 0)
	authority := &x509.Certificate{IsCA: true, BasicConstraintsValid: true, NotAfter: end}
	authority.Subject.CommonName = "usage"
	root := must(x509.CreateCertificate(rand.Reader, authority, authority, public, key))
	must(0, os.WriteFile(proxyCA, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root}), 0o644))

	opened := make(tunnels)
	listener := must(net.Listen("tcp", "127.0.0.1:0"))

	go http.Serve(opened, createProxy())
	go http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		node := &x509.Certificate{IPAddresses: []net.IP{net.ParseIP(r.URL.Hostname())}, NotAfter: end}
		certificate := must(x509.CreateCertificate(rand.Reader, node, authority, public, key))
		connection, _, err := http.NewResponseController(w).Hijack()
		fmt.Fprint(must(connection, err), "HTTP/1.1 200 OK\r\n\r\n")
		opened <- tls.Server(connection, &tls.Config{
			Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
		})
	}))

	child := exec.Command(os.Args[1], append(os.Args[2:], "--kubelet-certificate-authority="+proxyCA)...)
	child.Env = append(os.Environ(),
		"HTTPS_PROXY=http://"+listener.Addr().String(), "NO_PROXY="+os.Getenv("KUBERNETES_SERVICE_HOST"))
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	log.Fatalf("usage: %s ended: %v", os.Args[1], child.Run())
}

func createProxy() http.Handler {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(clusterCA)))

	return &httputil.ReverseProxy{
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "https", r.In.Host
			r.Out.Header.Del("Accept-Encoding")
		},
		ModifyResponse: func(r *http.Response) error {
			defer r.Body.Close()

			body, err := io.ReadAll(r.Body)

			var machine syscall.Sysinfo_t

			must(0, syscall.Sysinfo(&machine))
			used := (machine.Totalram - machine.Freeram) * uint64(machine.Unit)
			text := nodeMemory.ReplaceAllString(string(body), fmt.Sprintf("$1 %d", used))
			text = containerMemory.ReplaceAllString(text, "$1 1048576")
			r.Body = io.NopCloser(strings.NewReader(text))
			r.Header.Del("Content-Length")

			return err
		},
	}
}
