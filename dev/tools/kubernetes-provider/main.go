// Pulumi's Kubernetes provider, for machines that cannot download the plugin. Its own main embeds two generated files
// that the Go module omits. They only serve SDK generation and conversion from Terraform, so an empty schema is enough.
package main

import (
	"fmt"
	"log"
	"math"
	"net"
	"os"

	"github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/provider"
	"github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/version"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

func main() {
	version.Version = "4.24.1"
	connection, err := grpc.NewClient(
		fmt.Sprintf("127.0.0.1:%d", startProvider()),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
	)
	exitOnError(err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	exitOnError(err)
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	handler := grpc.UnknownServiceHandler((&proxy{provider: connection}).forward)
	exitOnError(grpc.NewServer(handler, grpc.MaxRecvMsgSize(math.MaxInt32)).Serve(listener))
}

// startProvider serves the provider, and returns its port. The provider's package exports only Serve, which prints the
// port for the engine, so the port is read from a pipe.
func startProvider() (port int) {
	reader, writer, err := os.Pipe()
	exitOnError(err)
	stdout := os.Stdout
	os.Stdout = writer
	go func() {
		provider.Serve("kubernetes", version.Version, []byte(`{"name":"kubernetes"}`), nil)
		os.Exit(0)
	}()
	_, err = fmt.Fscanln(reader, &port)
	exitOnError(err)
	os.Stdout = stdout
	return port
}

func exitOnError(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
