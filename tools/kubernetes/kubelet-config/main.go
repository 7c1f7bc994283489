// Command kubelet-config reports whether a kubelet on Talos accepts its settings. It reads a JSON list of requests, and
// writes a JSON list of answers. It runs the steps of the kubelet's start that need no node.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
	_ "unsafe" // For go:linkname.

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apiserver/pkg/util/feature"
	cliflag "k8s.io/component-base/cli/flag"
	"k8s.io/kubelet/config/v1beta1"
	_ "k8s.io/kubernetes/cmd/kubelet/app"
	"k8s.io/kubernetes/pkg/kubelet/apis/config"
	"k8s.io/kubernetes/pkg/kubelet/apis/config/validation"
	"k8s.io/kubernetes/pkg/kubelet/cm"
	"k8s.io/kubernetes/pkg/kubelet/eviction"
	"k8s.io/kubernetes/pkg/kubelet/logs"
	"k8s.io/utils/ptr"
)

// The kubelet doesn't export these steps.

//go:linkname loadConfigFile k8s.io/kubernetes/cmd/kubelet/app.loadConfigFile
func loadConfigFile(ctx context.Context, name string) (*config.KubeletConfiguration, error)

//go:linkname applyFlags k8s.io/kubernetes/cmd/kubelet/app.kubeletConfigFlagPrecedence
func applyFlags(settings *config.KubeletConfiguration, args []string) error

//go:linkname parseResourceList k8s.io/kubernetes/cmd/kubelet/app.parseResourceList
func parseResourceList(amounts map[string]string) (v1.ResourceList, error)

type request struct {
	Config map[string]any `json:"config"`
	Args   []string       `json:"args"`
}

type answer struct {
	// Why the kubelet exits. Empty if it doesn't.
	Error string `json:"error"`
	// The signals that have a hard eviction threshold.
	Signals []string `json:"signals"`
}

// addTalosDefaults sets the defaults that matter to validation. Their source is NewKubeletConfiguration in Talos'
// internal/app/machined/pkg/controllers/k8s, which another module can't import.
func addTalosDefaults(file *v1beta1.KubeletConfiguration, given map[string]any) {
	file.TypeMeta = metav1.TypeMeta{APIVersion: v1beta1.SchemeGroupVersion.String(), Kind: "KubeletConfiguration"}
	file.ContainerRuntimeEndpoint = "unix:///run/containerd/containerd.sock"
	if file.SerializeImagePulls == nil {
		file.SerializeImagePulls = ptr.To(false)
	}
	if _, isGiven := given["shutdownGracePeriod"]; !isGiven {
		file.ShutdownGracePeriod.Duration = 30 * time.Second
	}
	if _, isGiven := given["shutdownGracePeriodCriticalPods"]; !isGiven {
		file.ShutdownGracePeriodCriticalPods.Duration = 10 * time.Second
	}
}

func load(given request, path string) (*config.KubeletConfiguration, error) {
	var file v1beta1.KubeletConfiguration
	if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(given.Config, &file, true); err != nil {
		return nil, err
	}
	addTalosDefaults(&file, given.Config)
	text, err := json.Marshal(file)
	check(err)
	check(os.WriteFile(path, text, 0o600))
	settings, err := loadConfigFile(context.Background(), path)
	if err != nil {
		return nil, err
	}
	// The result must not depend on the cgroups of the machine that runs the test.
	settings.FailCgroupV1 = false
	return settings, applyFlags(settings, given.Args)
}

func evaluate(given request, path string) answer {
	s, err := load(given, path)
	if err != nil {
		return answer{Error: err.Error()}
	}
	if err := errors.Join(
		validation.ValidateKubeletConfiguration(s, feature.DefaultFeatureGate),
		keepError(cliflag.TLSVersion(s.TLSMinVersion)),
		keepError(parseResourceList(s.KubeReserved)),
		keepError(parseResourceList(s.SystemReserved)),
		keepError(cm.ParseQOSReserved(s.QOSReserved)),
		keepError(eviction.ParseThresholdConfig(
			s.EnforceNodeAllocatable, s.EvictionHard, s.EvictionSoft, s.EvictionSoftGracePeriod, s.EvictionMinimumReclaim)),
		keepError(logs.NewContainerLogManager(
			nil, nil, s.ContainerLogMaxSize, int(s.ContainerLogMaxFiles), 1, s.ContainerLogMonitorInterval)),
	); err != nil {
		return answer{Error: err.Error()}
	}
	thresholds, err := eviction.ParseThresholdConfig(nil, s.EvictionHard, nil, nil, nil)
	check(err)
	signals := []string{}
	for _, threshold := range thresholds {
		signals = append(signals, string(threshold.Signal))
	}
	return answer{Signals: signals}
}

func keepError[T any](_ T, err error) error {
	return err
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}

func main() {
	var requests []request
	check(json.NewDecoder(os.Stdin).Decode(&requests))
	folder, err := os.MkdirTemp("", "kubelet-config-")
	check(err)
	defer os.RemoveAll(folder)
	answers := make([]answer, len(requests))
	for index, given := range requests {
		answers[index] = evaluate(given, filepath.Join(folder, "kubelet.json"))
	}
	check(json.NewEncoder(os.Stdout).Encode(answers))
}
