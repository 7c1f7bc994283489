package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/plugin"
	rpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
)

// A proxy passes the engine's calls on to the provider, but rejects the creation of an object that exists. The provider
// does that itself from 4.29 on, whereas this version adopts the object.
type proxy struct {
	provider *grpc.ClientConn
	// Whether the provider's settings allow existing objects. Configure sets it before any object is created.
	adopts bool
	// A mutex for each object, so that only one of two simultaneous creations succeeds.
	creations sync.Map
}

// forward handles a call of any method. All of the provider's methods are unary, and an Empty keeps unknown fields.
func (p *proxy) forward(_ any, stream grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(stream)
	var request proto.Message = &emptypb.Empty{}
	switch method {
	case "/pulumirpc.ResourceProvider/Configure":
		request = &rpc.ConfigureRequest{}
	case "/pulumirpc.ResourceProvider/Create":
		request = &rpc.CreateRequest{}
	}
	if err := stream.RecvMsg(request); err != nil {
		return err
	}
	switch request := request.(type) {
	case *rpc.ConfigureRequest:
		p.adopts = allowsExistingObjects(request.GetVariables())
	case *rpc.CreateRequest:
		// A preview ignores existing objects in later versions too.
		if kind, id := identify(request); id != "" && !p.adopts && !request.GetPreview() {
			lock, _ := p.creations.LoadOrStore(kind+" "+id, &sync.Mutex{})
			lock.(*sync.Mutex).Lock()
			defer lock.(*sync.Mutex).Unlock()
			if err := p.rejectIfExists(stream.Context(), request.GetUrn(), kind, id); err != nil {
				return err
			}
		}
	}
	response := &emptypb.Empty{}
	if err := p.provider.Invoke(stream.Context(), method, request, response); err != nil {
		return err
	}
	return stream.SendMsg(response)
}

// allowsExistingObjects reads the provider's settings. A setting wins over its environment variable.
func allowsExistingObjects(settings map[string]string) bool {
	upsert, isSet := settings["kubernetes:config:upsertExistingObjects"]
	if !isSet {
		upsert = os.Getenv("PULUMI_K8S_UPSERT_EXISTING_OBJECTS")
	}
	return upsert == "true" || settings["kubernetes:config:renderYamlToDirectory"] != ""
}

// identify returns the kind and ID of the object to create. The ID is empty for a patch, a Helm release and an object
// whose name the API server generates.
func identify(request *rpc.CreateRequest) (kind, id string) {
	inputs, err := plugin.UnmarshalProperties(request.GetProperties(), plugin.MarshalOptions{})
	if err != nil {
		return "", ""
	}
	object := inputs.Mappable()
	kind, _ = object["kind"].(string)
	metadata, _ := object["metadata"].(map[string]any)
	name, _ := metadata["name"].(string)
	namespace, _ := metadata["namespace"].(string)
	if name == "" || resource.URN(request.GetUrn()).Type().Name().String() == kind+"Patch" {
		return "", ""
	}
	return kind, strings.TrimPrefix(namespace+"/"+name, "/")
}

func (p *proxy) rejectIfExists(ctx context.Context, urn, kind, id string) error {
	found, err := rpc.NewResourceProviderClient(p.provider).Read(ctx, &rpc.ReadRequest{Urn: urn, Id: id})
	if err != nil || found.GetId() == "" {
		return err
	}
	return fmt.Errorf("resource %q was not successfully created by the Kubernetes API server: %s %q already exists", urn, kind, id)
}
