// Pulumi's Kubernetes provider, for machines that cannot download the plugin. Its own main embeds two generated files
// that the Go module omits. They only serve SDK generation and conversion from Terraform, so an empty schema is enough.
package main

import (
	"github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/provider"
	"github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/version"
)

func main() {
	version.Version = "4.24.1"
	provider.Serve("kubernetes", version.Version, []byte(`{"name":"kubernetes"}`), nil)
}
