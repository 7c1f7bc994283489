// Replaces the generated Go SDK, whose 66 packages are very slow to compile. The provider imports it only for its
// components (yaml/v2, kustomize/v2, helm/v4), which Palisade does not use and which fail in this build.
module github.com/pulumi/pulumi-kubernetes/sdk/v4

go 1.26
