package main

import (
	"context"
	"net"

	defaults "github.com/cert-manager/cert-manager/internal/apis/config/controller/v1alpha1"
	"github.com/cert-manager/cert-manager/pkg/apis/config/controller/v1alpha1"
	"github.com/cert-manager/cert-manager/pkg/controller"
	"github.com/cert-manager/cert-manager/pkg/healthz"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/acme"
	dns "github.com/cert-manager/cert-manager/pkg/issuer/acme/dns/util"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"
)

func runControllers(ctx context.Context) error {
	var config v1alpha1.ControllerConfiguration

	defaults.SetObjectDefaults_ControllerConfiguration(&config)

	namespace := pflag.String("cluster-resource-namespace", config.ClusterResourceNamespace, "")
	challenges := pflag.Int("max-concurrent-challenges", int(*config.MaxConcurrentChallenges), "")
	recursiveOnly := pflag.Bool("dns01-recursive-nameservers-only", false, "")
	solverImage := pflag.String("acme-http01-solver-image", "", "")
	pflag.Parse()

	factory, err := controller.NewContextFactory(ctx, controller.ContextOptions{
		IssuerOptions: controller.IssuerOptions{
			ClusterResourceNamespace:        *namespace,
			ClusterIssuerAmbientCredentials: *config.ClusterIssuerAmbientCredentials,
			IssuerAmbientCredentials:        *config.IssuerAmbientCredentials,
		},
		ACMEOptions: controller.ACMEOptions{
			HTTP01SolverImage:       *solverImage,
			DNS01CheckAuthoritative: !*recursiveOnly,
			DNS01Nameservers:        dns.RecursiveNameservers,
			DNS01CheckRetryPeriod:   config.ACMEDNS01Config.CheckRetryPeriod.Duration.Duration,
		},
		CertificateOptions: controller.CertificateOptions{
			CopiedAnnotationPrefixes:                 config.CopiedAnnotationPrefixes,
			CertificateRequestMinimumBackoffDuration: config.CertificateRequestMinimumBackoffDuration.Duration.Duration,
			CertificateRequestMaximumBackoffDuration: config.CertificateRequestMaximumBackoffDuration.Duration.Duration,
		},
		SchedulerOptions: controller.SchedulerOptions{MaxConcurrentChallenges: *challenges},
	})
	if err != nil {
		return err
	}

	listener, err := net.Listen("tcp", config.HealthzListenAddress)
	if err != nil {
		return err
	}

	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return healthz.NewServer(0).Start(ctx, listener) })

	for _, name := range defaults.DefaultEnabledControllers {
		one, err := controller.Known()[name](factory)
		if err != nil {
			return err
		}

		group.Go(func() error { return one.Run(int(*config.NumberOfConcurrentWorkers), ctx) })
	}

	// The controllers wait for the informers that their constructors have requested.
	shared, err := factory.Build()
	if err != nil {
		return err
	}

	shared.KubeSharedInformerFactory.Start(ctx.Done())
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.HTTP01ResourceMetadataInformersFactory.Start(ctx.Done())

	return group.Wait()
}
