// Serves a Terraform provider as a Pulumi plugin, under the names of Pulumi's package for that provider.
//
//	bridge schema PROVIDER          prints the provider's attributes as JSON
//	bridge serve PROVIDER NAMES ... runs the plugin; test/rigs/providers/bridge-names.ts writes NAMES
//
// The module's path is below pulumi-terraform-bridge's, because the package that starts a provider is internal there.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/pulumi/pulumi-terraform-bridge/v3/dynamic/internal/shim/run"
	"github.com/pulumi/pulumi-terraform-bridge/v3/pkg/pf/proto"
	pf "github.com/pulumi/pulumi-terraform-bridge/v3/pkg/pf/tfbridge"
	"github.com/pulumi/pulumi-terraform-bridge/v3/pkg/tfbridge/info"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/archive"
)

func check(err error) {
	if err != nil {
		log.New(os.Stderr, "bridge: ", 0).Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	if len(os.Args) < 3 || (os.Args[1] != "schema" && len(os.Args) < 4) {
		check(errors.New("usage: bridge schema PROVIDER | bridge serve PROVIDER NAMES ENGINE"))
	}
	slog.SetLogLoggerLevel(slog.LevelWarn)
	defer startReaper().Close()
	go exitWithParent(os.Getppid())
	ctx := context.Background()
	provider := must(run.LocalProvider(ctx, os.Args[2]))
	if os.Args[1] == "schema" {
		schema := must(provider.GetProviderSchema(ctx, &tfprotov6.GetProviderSchemaRequest{}))
		check(json.NewEncoder(os.Stdout).Encode(describeProvider(schema)))
	} else {
		names := os.Args[3]
		os.Args = append(os.Args[:1], os.Args[4:]...)
		serve(ctx, provider, names)
	}
	os.Exit(0) // Before the deferred call, which would have this process killed too.
}

func serve(ctx context.Context, provider tfprotov6.ProviderServer, names string) {
	bridged := info.Provider{P: proto.New(ctx, noFunctionImport{plainErrors{provider}}), MetadataInfo: &info.Metadata{}}
	check(json.Unmarshal(must(os.ReadFile(names)), &bridged))
	for name, described := range bridged.Resources {
		// Only Terraform's SDK makes the attribute id optional, and its Plugin Framework doesn't.
		if id, found := bridged.P.ResourcesMap().Get(name).Schema().GetOk("id"); found && id.Optional() {
			described.PreStateUpgradeHook = assumeCurrentSchema
		}
		described.ComputeID = computeID
		described.PreCheckCallback = func(_ context.Context, inputs, _ resource.PropertyMap) (resource.PropertyMap, error) {
			return writeArchives(inputs, filepath.Dir(names))
		}
	}
	pf.Main(ctx, bridged.Name, bridged, pf.ProviderMetadata{PackageSchema: []byte("{}")})
}

// Pulumi needs an ID for every resource, and Terraform does not. random_bytes has none, so Pulumi's plugin takes its
// secret attribute base64 (provider/resources.go in pulumi/pulumi-random).
func computeID(_ context.Context, state resource.PropertyMap) (resource.ID, error) {
	for _, key := range []resource.PropertyKey{"id", "arn", "base64"} {
		value := state[key]
		for key == "base64" && value.IsSecret() {
			value = value.SecretValue().Element
		}
		if value.IsString() && value.StringValue() != "" {
			return resource.ID(value.StringValue()), nil
		}
	}
	return "none", nil
}

// For a type of Terraform's SDK, Pulumi's plugin takes a state without metadata for one of the current schema (parseMeta
// in pkg/tfbridge/schema.go). This library would upgrade it from the first, as the plugin does for the other types.
func assumeCurrentSchema(args info.PreStateUpgradeHookArgs) (int64, resource.PropertyMap, error) {
	if args.PriorState.HasValue("__meta") {
		return args.PriorStateSchemaVersion, args.PriorState, nil
	}
	return args.ResourceSchemaVersion, args.PriorState, nil
}

// Where Pulumi takes an archive, Terraform takes the path of a ZIP file. The path changes with the content.
func writeArchives(inputs resource.PropertyMap, folder string) (resource.PropertyMap, error) {
	inputs = inputs.Copy()
	for key, value := range inputs {
		if !value.IsArchive() {
			continue
		}
		content := value.ArchiveValue()
		file, err := os.CreateTemp(folder, "archive")
		if err != nil {
			return nil, err
		}
		err = errors.Join(content.EnsureHash(), content.Archive(archive.ZIPArchive, file), file.Close())
		path := filepath.Join(folder, content.Hash+".zip")
		if err := errors.Join(err, os.Rename(file.Name(), path)); err != nil {
			return nil, err
		}
		inputs[key] = resource.NewStringProperty(path)
	}
	return inputs, nil
}

// The library ends the text of a diagnostic without details with a space, and Node.js drops such a gRPC trailer.
// The program reads the text of a failed invoke.
type plainErrors struct{ tfprotov6.ProviderServer }

func (p plainErrors) ReadDataSource(ctx context.Context, request *tfprotov6.ReadDataSourceRequest) (*tfprotov6.ReadDataSourceResponse, error) {
	response, err := p.ProviderServer.ReadDataSource(ctx, request)
	if err != nil {
		return nil, err
	}
	for _, diagnostic := range response.Diagnostics {
		if diagnostic.Severity == tfprotov6.DiagnosticSeverityError {
			return nil, errors.New(strings.TrimSpace(diagnostic.Summary + " " + diagnostic.Detail))
		}
	}
	return response, nil
}

// Pulumi's plugin imports a resource that it is to refresh without outputs. For a function, it then returns the archive
// of the inputs where Terraform's state has no file, which fails turnaroundCheck in pkg/tfbridge/rawstate.go. Here the
// archive is a path by then, so the check would pass.
type noFunctionImport struct{ tfprotov6.ProviderServer }

func (p noFunctionImport) ImportResourceState(ctx context.Context, request *tfprotov6.ImportResourceStateRequest) (*tfprotov6.ImportResourceStateResponse, error) {
	if request.TypeName == "aws_lambda_function" {
		return nil, errors.New("recovered raw state does not byte-for-byte match the original raw state")
	}
	return p.ProviderServer.ImportResourceState(ctx, request)
}

// Terraform providers ignore interrupts and outlive their client. When the returned pipe closes, however this process
// ends, a shell removes the provider's socket and kills the process group that this process leads.
func startReaper() io.Closer {
	if syscall.Getpgrp() != os.Getpid() {
		check(syscall.Setpgid(0, 0))
	}
	sockets := must(os.MkdirTemp("", "bridge"))
	check(os.Setenv("PLUGIN_UNIX_SOCKET_DIR", sockets))
	reaper := exec.Command("/bin/sh", "-c", `trap '' HUP INT TERM; read -r line; rm -r "$0"; kill -KILL 0`, sockets)
	pipe := must(reaper.StdinPipe())
	check(reaper.Start())
	return pipe
}

// A killed engine stops none of its plugins.
func exitWithParent(parent int) {
	for os.Getppid() == parent {
		time.Sleep(100 * time.Millisecond)
	}
	os.Exit(0)
}
