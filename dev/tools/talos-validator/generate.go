package validator

import (
	"errors"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/encoder"
	"github.com/siderolabs/talos/pkg/machinery/config/generate"
	"github.com/siderolabs/talos/pkg/machinery/config/machine"
)

type generateRequest struct {
	Bundle     string `json:"bundle"`
	Cluster    string `json:"cluster"`
	Endpoint   string `json:"endpoint"`
	Kubernetes string `json:"kubernetes"`
	Contract   string `json:"contract"`
	Role       string `json:"role"`
}

type generateAnswer struct {
	Config string `json:"config"`
}

func (t *Talos) generate(request generateRequest) (generateAnswer, error) {
	contract, err := config.ParseContractFromVersion(request.Contract)
	if err != nil {
		return generateAnswer{}, err
	}

	bundle, err := readBundle(request.Bundle)
	if err != nil {
		return generateAnswer{}, err
	}

	role, err := machine.ParseType(request.Role)
	if err != nil {
		return generateAnswer{}, err
	}

	if request.Kubernetes == "" {
		return generateAnswer{}, errors.New("kubernetes must be a version")
	}

	input, err := generate.NewInput(
		request.Cluster, request.Endpoint, request.Kubernetes,
		generate.WithVersionContract(contract), generate.WithSecretsBundle(bundle),
	)
	if err != nil {
		return generateAnswer{}, err
	}

	provider, err := input.Config(role)
	if err != nil {
		return generateAnswer{}, err
	}

	text, err := provider.EncodeBytes(encoder.WithComments(encoder.CommentsDisabled))

	return generateAnswer{Config: string(text)}, err
}
