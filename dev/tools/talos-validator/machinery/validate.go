package machinery

import (
	"context"
	"fmt"

	"github.com/cosi-project/runtime/pkg/state"
	"github.com/cosi-project/runtime/pkg/state/impl/inmem"
	"github.com/cosi-project/runtime/pkg/state/impl/namespaced"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/encoder"
	"github.com/siderolabs/talos/pkg/machinery/version"
)

// Checks are the calls that validate a configuration, which differ between the minor versions.
type Checks struct {
	// AsClient is the check that talosctl makes, AtRuntime the one that a node makes when it gets a configuration.
	AsClient  func(config.Provider) (warnings []string, err error)
	AtRuntime func(config.Provider) (warnings []string, err error)
}

// Operations returns the operations that need only Talos' loader, validator and patcher.
func (c Checks) Operations() Operations {
	return Operations{"validate": Answering(c.validate), "patch": Answering(patch)}
}

// Cloud is the mode that Talos runs in on AWS: the image is installed already.
type Cloud struct{}

func (Cloud) String() string        { return "cloud" }
func (Cloud) RequiresInstall() bool { return false }
func (Cloud) InContainer() bool     { return false }

// EmptyState is the state of a machine about which nothing is known yet.
func EmptyState() (context.Context, state.State) {
	return context.Background(), state.WrapCore(namespaced.NewState(inmem.Build))
}

type validateRequest struct {
	Config string `json:"config"`
}

type validateAnswer struct {
	Error    *string  `json:"error"`
	Warnings []string `json:"warnings"`
	// MachineType is null where no document says it.
	MachineType *string `json:"machineType"`
	// Complete says whether a machine boots with it instead of waiting for more.
	Complete bool `json:"complete"`
}

func (c Checks) validate(request validateRequest) (validateAnswer, error) {
	answer := validateAnswer{Warnings: []string{}}

	provider, err := configloader.NewFromBytes([]byte(request.Config))
	if err != nil {
		answer.Error = ErrorText(err)

		return answer, nil
	}

	answer.Complete = provider.CompleteForBoot()

	if machineConfig := provider.Machine(); machineConfig != nil {
		name := machineConfig.Type().String()
		answer.MachineType = &name
	}

	warnings, err := c.AsClient(provider)
	answer.Warnings = append(answer.Warnings, warnings...)

	if err == nil {
		warnings, err = c.AtRuntime(provider)
		answer.Warnings = append(answer.Warnings, warnings...)

		if err != nil {
			err = fmt.Errorf("on a node with Talos %s: %w", version.Tag, err)
		}
	}

	if err == nil {
		err = roundTrip(provider)
	}

	answer.Error = ErrorText(err)

	return answer, nil
}

// roundTrip writes the configuration as Talos does on a machine's STATE partition and for talosctl, and reads it again.
func roundTrip(provider config.Provider) error {
	for name, write := range map[string]func() ([]byte, error){
		"kept": provider.Bytes,
		"encoded": func() ([]byte, error) {
			return provider.Clone().EncodeBytes(encoder.WithComments(encoder.CommentsDisabled))
		},
	} {
		text, err := write()
		if err == nil {
			_, err = configloader.NewFromBytes(text)
		}

		if err != nil {
			return fmt.Errorf("read again as %s: %w", name, err)
		}
	}

	return nil
}
