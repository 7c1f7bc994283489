// Starts cert-manager's controllers, webhook, CA injector or API check, chosen by the name of the executable.
//
// cert-manager's own commands are in nested modules, which cannot be downloaded. These entry points start the same
// packages with their default configuration. They accept only the flags that the chart passes with the planned values,
// so a new flag fails instead of being ignored. There is no leader election, because each component has one replica.
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/cert-manager/cert-manager/internal/webhook"
	"github.com/cert-manager/cert-manager/pkg/api"
	"github.com/cert-manager/cert-manager/pkg/controller/cainjector"
	"github.com/cert-manager/cert-manager/pkg/util"
	"github.com/cert-manager/cert-manager/pkg/util/cmapichecker"
	"github.com/cert-manager/cert-manager/pkg/webhook/options"
	"github.com/spf13/pflag"
	admission "k8s.io/api/admissionregistration/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

func main() {
	commands := map[string]func(context.Context) error{
		"controller":      runControllers,
		"webhook":         runWebhook,
		"cainjector":      runInjector,
		"startupapicheck": checkAPI,
	}

	run, found := commands[filepath.Base(os.Args[0])]
	if !found {
		log.Fatalf("%s: name this file controller, webhook, cainjector or startupapicheck", os.Args[0])
	}

	pflag.IntP("v", "v", 0, "ignored")
	pflag.Lookup("v").NoOptDefVal = "1"
	pflag.String("leader-election-namespace", "", "ignored")
	ctrl.SetLogger(klog.Background())

	if err := run(ctrl.SetupSignalHandler()); err != nil {
		log.Fatal(err)
	}
}

func runWebhook(ctx context.Context) error {
	config, err := options.NewWebhookConfiguration()
	if err != nil {
		return err
	}

	flags := pflag.NewFlagSet("webhook", pflag.ExitOnError)
	options.AddConfigFlags(flags, config)
	pflag.CommandLine.AddFlagSet(flags)
	pflag.Parse()

	server, err := webhook.NewCertManagerWebhookServer(klog.Background(), *config)
	if err != nil {
		return err
	}

	return server.Run(ctx)
}

func runInjector(ctx context.Context) error {
	address := pflag.String("metrics-listen-address", "0", "")
	pflag.Parse()

	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{api.AddToScheme, core.AddToScheme, admission.AddToScheme} {
		if err := add(scheme); err != nil {
			return err
		}
	}

	// The injector derives its field manager from the user agent.
	config := util.RestConfigWithUserAgent(ctrl.GetConfigOrDie(), "cainjector")

	manager, err := ctrl.NewManager(config, ctrl.Options{
		Scheme:  scheme,
		Metrics: metrics.Options{BindAddress: *address},
		// The injector watches only the metadata of Secrets, and doesn't retry a missing one. A cache of whole Secrets
		// can lag behind that watch, and then the webhook never gets its CA.
		Client: client.Options{Cache: &client.CacheOptions{DisableFor: []client.Object{&core.Secret{}}}},
	})
	if err != nil {
		return err
	}

	if err := cainjector.RegisterAllInjectors(ctx, manager, cainjector.SetupOptions{
		EnabledReconcilersFor: map[string]bool{
			cainjector.MutatingWebhookConfigurationName:   true,
			cainjector.ValidatingWebhookConfigurationName: true,
		},
	}); err != nil {
		return err
	}

	return manager.Start(ctx)
}

// checkAPI succeeds once the API server can call the webhook. The chart runs it after an installation.
func checkAPI(ctx context.Context) error {
	limit := pflag.Duration("wait", time.Minute, "")
	pflag.Parse()

	namespace, err := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
	if err != nil {
		return err
	}

	checker, err := cmapichecker.New(ctrl.GetConfigOrDie(), string(namespace))
	if err != nil {
		return err
	}

	return wait.PollUntilContextTimeout(ctx, 5*time.Second, *limit, true, func(ctx context.Context) (bool, error) {
		err := checker.Check(ctx)
		if err != nil {
			log.Print(err)
		}

		return err == nil, nil
	})
}
