// The program talos-validator-1.14 checks what Palisade writes with the code of Talos 1.14.
package main

import (
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"
	"github.com/siderolabs/talos/pkg/machinery/config/validation"
	validator "palisade.invalid/tools/talos-validator"
	"palisade.invalid/tools/talos-validator/machinery"
)

func main() {
	validator.Main(validator.Talos{
		Checks: machinery.Checks{
			AsClient: func(provider config.Provider) ([]string, error) {
				return provider.ValidateAsClient(machinery.Cloud{}, validation.WithLocal(), validation.WithStrict())
			},
			AtRuntime: func(provider config.Provider) ([]string, error) {
				ctx, state := machinery.EmptyState()

				return provider.ValidateAtRuntime(ctx, state, machinery.Cloud{}, validation.WithStrict())
			},
		},
		NewBundle: func(contract *config.VersionContract) (*secrets.Bundle, error) {
			return secrets.NewBundle(secrets.NewClock(), contract)
		},
		ValidateBundle: (*secrets.Bundle).Validate,
	})
}
