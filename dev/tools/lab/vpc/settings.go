package main

import (
	"encoding/json"
	"fmt"
	"os"
)

// The part of lab.json that this process uses. It changes while the lab runs, so it is read again for every use.
type settings struct {
	// Address in the management segment from which programs in the lab call nodes.
	Management string `json:"management"`
	// Addresses by name, as the environment's private zone and EC2 would answer.
	Names map[string]string `json:"names"`
	// TXT records by name, as a public zone would answer.
	Texts    map[string][]string `json:"texts"`
	Balancer struct {
		Address string   `json:"address"`
		Port    int      `json:"port"`
		Targets []string `json:"targets"`
	} `json:"balancer"`
}

type settingsFile string

func (file settingsFile) read() (settings, error) {
	var now settings

	data, err := os.ReadFile(string(file))
	if err != nil {
		return now, err
	}

	if err := json.Unmarshal(data, &now); err != nil {
		return now, fmt.Errorf("%s: %w", file, err)
	}

	return now, nil
}
