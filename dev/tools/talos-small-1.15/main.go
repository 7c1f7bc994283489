// The program talos-small-validator-1.15 loads, validates and patches machine configurations with the code of Talos 1.15.
//
// It lacks the other operations of a validator. Talos' package of secrets needs siderolabs/crypto v0.7, and its kernel
// parameters and arguments are in its main module. Neither could be downloaded.
package main

import (
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/validation"
	"palisade.invalid/tools/talos-validator/machinery"
)

func main() {
	machinery.Main(machinery.Checks{
		AsClient: func(provider config.Provider) ([]string, error) {
			return provider.ValidateAsClient(machinery.Cloud{}, validation.WithLocal(), validation.WithStrict())
		},
		AtRuntime: func(provider config.Provider) ([]string, error) {
			ctx, state := machinery.EmptyState()

			return provider.ValidateAtRuntime(ctx, state, machinery.Cloud{}, validation.WithStrict())
		},
	}.Operations())
}
