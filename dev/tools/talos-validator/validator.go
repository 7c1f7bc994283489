// Package validator checks what Palisade writes with the real code of Talos and of Kubernetes. The package machinery
// describes its requests and answers.
package validator

import (
	"flag"
	"io"
	"maps"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"
	"k8s.io/klog/v2"
	"palisade.invalid/tools/talos-validator/machinery"
)

// Talos is what differs between the minor versions.
type Talos struct {
	Checks         machinery.Checks
	NewBundle      func(*config.VersionContract) (*secrets.Bundle, error)
	ValidateBundle func(*secrets.Bundle, *config.VersionContract) error
}

// Main answers the batch on standard input, with every operation.
func Main(t Talos) {
	silenceKubernetes()

	operations := machinery.Operations{
		"generate":         machinery.Answering(t.generate),
		"types":            machinery.Answering(t.describeTypes),
		"bundle":           machinery.Answering(t.inspectBundle),
		"new-bundle":       machinery.Answering(t.newBundle),
		"merge-args":       machinery.Answering(t.mergeArguments),
		"argument-tables":  machinery.Answering(t.argumentTables),
		"admission-plugin": machinery.Answering(t.admissionPlugin),
		"audit-policy":     machinery.Answering(t.auditPolicy),
		"pod-security":     machinery.Answering(t.podSecurity),
		"authentication":   machinery.Answering(t.authentication),
		"authorization":    machinery.Answering(t.authorization),
		"encryption":       machinery.Answering(t.encryption),
		"kubelet-config":   machinery.Answering(t.kubeletConfig),
		"hardened-sysctls": machinery.Answering(t.hardenedSysctls),
	}

	maps.Copy(operations, t.Checks.Operations())
	machinery.Main(operations)
}

// silenceKubernetes: its libraries log what they read, and a panic in a logged line is no place for a secret.
func silenceKubernetes() {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	klog.InitFlags(flags)

	for name, value := range map[string]string{"logtostderr": "false", "alsologtostderr": "false", "stderrthreshold": "FATAL"} {
		_ = flags.Set(name, value)
	}

	klog.SetOutput(io.Discard)
}

var errorText = machinery.ErrorText
