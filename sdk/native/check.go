package native

import (
	"context"
	"slices"
	"time"

	"muster/client"
	"muster/client/spool"
)

// Diagnosis is the result of [Check].
type Diagnosis struct {
	OK      bool   // an application would be served
	Summary string // the result in one sentence
	Report  string // all steps of all addresses, for a person
	// Failure says why no application is served: the failed step of the address that came furthest. It is
	// zero if OK is set.
	Failure client.Step
}

// Check tests each address of the options' license key step by step, see [spool.Check]. It reads what
// the application asks for and the vendor key, which may all be left out. A failed step is no fault.
// With a portal, the license key may be an activation code, see [spool.CheckWithPortal].
func Check(o Options, portal string, timeout time.Duration) (Diagnosis, *Fault) {
	o.takesCode = portal != ""
	if bad := o.checkTexts(o.withKey()...); bad != nil {
		return Diagnosis{}, bad
	}
	options, bad := o.asks()
	if bad != nil {
		return Diagnosis{}, bad
	}
	if options.Timeout = timeout; timeout < 0 {
		return Diagnosis{}, fault(BadTimeout, "a time-out that is out of range")
	}
	found, err := diagnose(options, o.Directory, portal)
	if err != nil {
		return Diagnosis{}, explain(err, BadOption)
	}
	d := Diagnosis{OK: found.OK, Summary: printable(found.Summary), Report: printable(found.String())}
	if !d.OK {
		d.Failure = furthestFailure(found.Addresses)
	}
	return d, nil
}

func diagnose(o client.CheckOptions, dir, portal string) (*client.Diagnosis, error) {
	if portal == "" {
		return spool.Check(context.Background(), o, dir)
	}
	return spool.CheckWithPortal(context.Background(), o, dir, portal)
}

// stepOrder has the steps by how far an address has come when one fails.
var stepOrder = []client.StepName{
	client.StepUDP, client.StepLookup, client.StepTCP, client.StepCertificate, client.StepHTTP,
	client.StepHandshake, client.StepProject, client.StepQuota, client.StepLicense,
}

func furthestFailure(addresses []client.AddressResult) (furthest client.Step) {
	for _, a := range addresses {
		if s := a.Failure(); s != nil && slices.Index(stepOrder, s.Name) > slices.Index(stepOrder, furthest.Name) {
			furthest = *s
		}
	}
	return furthest
}
