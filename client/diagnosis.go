package client

import (
	"fmt"
	"strings"

	"muster/protocol"
)

// Diagnosis is the result of [Check]. It holds no password, so it can be sent to a help desk.
type Diagnosis struct {
	// OK says that an application would be served. Single addresses may have failed all the same.
	OK bool `json:"ok"`
	// Summary is the result in one sentence.
	Summary string `json:"summary"`
	// Addresses are those of the license key, in the order in which applications try them.
	Addresses []AddressResult `json:"addresses"`
}

// AddressResult has the steps that apply to one address, in the order in which they are taken.
type AddressResult struct {
	Address string `json:"address"` // such as tcp://license.example:4808
	Standby bool   `json:"standby,omitempty"`
	Steps   []Step `json:"steps"`
}

// Step is the result of one test of an address.
type Step struct {
	Name    StepName `json:"name"`
	Outcome Outcome  `json:"outcome"`
	// What says what happened. It is empty if the step was skipped because of an earlier one.
	What string `json:"what,omitempty"`
	// Remedy says what a person can do. A failed step always has one.
	Remedy string `json:"remedy,omitempty"`
	// Code is set if the server refused.
	Code protocol.Code `json:"code,omitempty"`
}

// StepName says what a step tests. The values are stable.
type StepName string

// The steps. An address has those that its transport needs.
const (
	StepLookup      StepName = "name"        // the host name has an IP address
	StepTCP         StepName = "tcp"         // the port accepts a connection
	StepUDP         StepName = "udp"         // a datagram is answered
	StepCertificate StepName = "certificate" // this machine trusts the TLS certificate
	StepHTTP        StepName = "http"        // a license server answers the request
	StepHandshake   StepName = "handshake"   // it is the server of the license key
	StepProject     StepName = "project"     // the project admits the key, and has a license for the application
	StepQuota       StepName = "quota"       // that license has room
	StepLicense     StepName = "license"     // a device license holds on this machine
)

// Outcome is how a step ended. The values are stable.
type Outcome string

// The outcomes.
const (
	Passed  Outcome = "passed"
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped"
)

// Failure is the step of the address that failed, or nil.
func (r *AddressResult) Failure() *Step {
	for i := range r.Steps {
		if r.Steps[i].Outcome == Failed {
			return &r.Steps[i]
		}
	}
	return nil
}

// String is the diagnosis for a person: a line for each step, then the summary.
func (d *Diagnosis) String() string {
	var b strings.Builder
	for _, a := range d.Addresses {
		b.WriteString(a.Address)
		if a.Standby {
			b.WriteString(" (standby)")
		}
		b.WriteString("\n")
		for _, s := range a.Steps {
			b.WriteString(s.lines())
		}
		b.WriteString("\n")
	}
	return b.String() + d.Summary + "\n"
}

func (s Step) lines() string {
	outcome := string(s.Outcome)
	if s.Outcome == Failed {
		outcome = strings.ToUpper(outcome)
	}
	text := strings.TrimRight(fmt.Sprintf("  %-7s  %-11s  %s", outcome, s.Name, s.What), " ") + "\n"
	if s.Remedy != "" {
		text += fmt.Sprintf("%24sWhat helps: %s\n", "", s.Remedy)
	}
	return text
}
