// Command envoy-starter runs upstream Envoy in the cilium-envoy pod, with the chart's arguments and bootstrap file.
//
// It relays xDS between Envoy and the agent, and removes the extensions that only Cilium's build has. Routes, endpoints,
// secrets and Envoy's rejections pass unchanged.
package main

import (
	"encoding/json"
	"log"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

const (
	agentSocket = "/var/run/cilium/envoy/sockets/xds.sock"
	relaySocket = "/tmp/xds.sock"
	bootstrap   = "/tmp/bootstrap.json"
)

func main() {
	args := os.Args[slices.Index(os.Args, "--")+1:]
	for i, arg := range args {
		if file, ok := strings.CutPrefix(arg, "-c "); ok {
			writeBootstrap(file)
			args[i] = "-c " + bootstrap
		}
	}

	agent := must(grpc.NewClient("unix://"+agentSocket,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: time.Second, Multiplier: 1, MaxDelay: time.Second},
			MinConnectTimeout: 20 * time.Second,
		})))
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, envoy grpc.ServerStream) error { return relay(envoy, agent) }))
	go server.Serve(must(net.Listen("unix", relaySocket)))
	go acknowledgePolicies(agent)

	// Cilium's starter has no signal handler, so as the first process of its container it ignores SIGTERM.
	signal.Ignore(syscall.SIGTERM)

	envoy := exec.Command("envoy", args...)
	envoy.Stdout, envoy.Stderr = os.Stdout, os.Stderr
	if err := envoy.Run(); err != nil {
		log.Fatal(err)
	}
}

func writeBootstrap(original string) {
	var config map[string]any
	check(json.Unmarshal([]byte(strings.ReplaceAll(string(must(os.ReadFile(original))), agentSocket, relaySocket)), &config))

	// cilium.tls_wrapper, for network policies that inspect TLS.
	for _, cluster := range config["staticResources"].(map[string]any)["clusters"].([]any) {
		delete(cluster.(map[string]any), "transportSocket")
	}

	check(os.WriteFile(bootstrap, must(json.Marshal(config)), 0o600))
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)

	return value
}
