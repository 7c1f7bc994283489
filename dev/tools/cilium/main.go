// Command cilium-policy says what Cilium decides about connections, with the code that Cilium itself uses for that. It
// reads network policies, endpoints by their labels, and connections from its standard input, and prints a verdict for
// each connection.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"strings"

	"github.com/cilium/cilium/pkg/identity"
	"github.com/cilium/cilium/pkg/identity/identitymanager"
	"github.com/cilium/cilium/pkg/k8s"
	ciliumv2 "github.com/cilium/cilium/pkg/k8s/apis/cilium.io/v2"
	networkingv1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/networking/v1"
	"github.com/cilium/cilium/pkg/labels"
	"github.com/cilium/cilium/pkg/policy"
	"github.com/cilium/cilium/pkg/policy/types"
	"github.com/cilium/cilium/pkg/policy/utils"
	testidentity "github.com/cilium/cilium/pkg/testutils/identity"
	testpolicy "github.com/cilium/cilium/pkg/testutils/policy"
	"github.com/cilium/cilium/pkg/u8proto"
)

const cluster = "default"

type question struct {
	Policies []json.RawMessage
	// Labels as Cilium writes them, such as "k8s:app=shop" or "reserved:host", or one address as "cidr:192.0.2.1/32".
	Endpoints map[string][]string
	Flows     []struct {
		From, To string
		Port     uint16
		Protocol string
	}
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "cilium-policy:", err)
		os.Exit(1)
	}
}

func run() error {
	var asked question
	if err := json.NewDecoder(os.Stdin).Decode(&asked); err != nil {
		return err
	}
	log := slog.New(slog.DiscardHandler)
	all := identity.IdentityMap{}
	endpoints := map[string]*identity.Identity{}
	for name, given := range asked.Endpoints {
		// Numbers below this are Cilium's own.
		number := identity.NumericIdentity(1000 + len(endpoints))
		array, err := labelsOf(given)
		if err != nil {
			return fmt.Errorf("endpoint %s: %w", name, err)
		}
		endpoints[name] = identity.NewIdentityFromLabelArray(number, array)
		all[number] = array
	}
	manager := identitymanager.NewIDManager(log)
	repository := policy.NewPolicyRepository(log, all, nil, nil, manager, testpolicy.NewPolicyMetricsNoop())
	repository.GetSelectorCache().SetLocalIdentityNotifier(testidentity.NewDummyIdentityNotifier())
	manager.Subscribe(testpolicy.SelectorCacheObserver{Cache: repository.GetSubjectSelectorCache()})
	for _, object := range asked.Policies {
		entries, err := entriesOf(log, object)
		if err != nil {
			return err
		}
		repository.MustAddPolicyEntries(entries)
	}
	verdicts := []bool{}
	for _, flow := range asked.Flows {
		from, to := endpoints[flow.From], endpoints[flow.To]
		if from == nil || to == nil {
			return fmt.Errorf("unknown endpoint in %s to %s", flow.From, flow.To)
		}
		protocol, err := u8proto.ParseProtocol(flow.Protocol)
		if err != nil {
			return err
		}
		wanted := types.Flow{From: from, To: to, Proto: protocol, Dport: flow.Port}
		manager.Add(from)
		manager.Add(to)
		verdict, _, _, err := policy.LookupFlow(log, repository, manager, wanted)
		if err != nil {
			return fmt.Errorf("%s to %s: %w", flow.From, flow.To, err)
		}
		verdicts = append(verdicts, verdict.Allowed())
	}
	return json.NewEncoder(os.Stdout).Encode(verdicts)
}

func labelsOf(texts []string) (labels.LabelArray, error) {
	array := labels.LabelArray{}
	for _, text := range texts {
		if network, ok := strings.CutPrefix(text, "cidr:"); ok {
			prefix, err := netip.ParsePrefix(network)
			if err != nil {
				return nil, err
			}
			array = append(array, labels.GetCIDRLabels(prefix).LabelArray()...)
			continue
		}
		array = append(array, labels.ParseLabel(text))
	}
	return array.Sort(), nil
}

func entriesOf(log *slog.Logger, object json.RawMessage) (types.PolicyEntries, error) {
	var head struct{ Kind string }
	if err := json.Unmarshal(object, &head); err != nil {
		return nil, err
	}
	switch head.Kind {
	case "NetworkPolicy":
		var one networkingv1.NetworkPolicy
		if err := json.Unmarshal(object, &one); err != nil {
			return nil, err
		}
		return k8s.ParseNetworkPolicy(log, cluster, &one)
	case "CiliumNetworkPolicy":
		var one ciliumv2.CiliumNetworkPolicy
		if err := json.Unmarshal(object, &one); err != nil {
			return nil, err
		}
		rules, err := one.Parse(log, cluster)
		return utils.RulesToPolicyEntries(rules), err
	case "CiliumClusterwideNetworkPolicy":
		var one ciliumv2.CiliumClusterwideNetworkPolicy
		if err := json.Unmarshal(object, &one); err != nil {
			return nil, err
		}
		rules, err := one.Parse(log, cluster)
		return utils.RulesToPolicyEntries(rules), err
	}
	return nil, errors.New("no network policy: " + head.Kind)
}
