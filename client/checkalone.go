package client

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"muster/internal/machine"
	"muster/internal/sdkspec/sentences"
	"muster/internal/words"
	"muster/license"
)

// checkAlone is [Check] for a device license. It has one step, and needs no network.
func checkAlone(device *license.DeviceLicense, o *CheckOptions) *Diagnosis {
	what, err := describeAlone(device, o)
	d := &Diagnosis{
		OK: true, Summary: "The device license holds on this machine. Not tested: the application's stored state.",
		Addresses: []AddressResult{{
			Address: "device license", Steps: []Step{{Name: StepLicense, Outcome: Passed, What: what, Code: CodeOf(err)}},
		}},
	}
	refusal := (*Error)(nil)
	switch {
	case errors.As(err, &refusal):
		d.FailLicense(refusal.What(), refusal.Remedy())
	case errors.As(err, new(unreadableError)):
		d.FailLicense(err.Error(), sentences.FactsUnreadableRemedy)
	case err == ErrOtherDevice, err == errOtherParts: // without a code, for the client UUID is not known
		d.FailLicense(err.Error(), getLicense+". In Node, a browser or a phone app, only the application's own check can tell")
	case err != nil:
		d.FailLicense(err.Error(), getLicense)
	}
	return d
}

const getLicense = "get a device license for this application and device from the vendor or the operator"

// FailLicense marks the check of a device license as failed, for a cause that the application's stored state shows.
func (d *Diagnosis) FailLicense(what, remedy string) {
	step := &d.Addresses[0].Steps[0]
	step.Outcome, step.What, step.Remedy = Failed, what, remedy
	d.OK, d.Summary = false, "An application gets no license: "+what+"."
}

// describeAlone says what a device license is for, if it holds. Without a client UUID it takes the license's own.
func describeAlone(device *license.DeviceLicense, o *CheckOptions) (string, error) {
	g, err := device.Peek()
	signed := "its signature was not tested without a vendor key"
	if err == nil && o.Vendor != nil && len(o.Vendor.List()) > 0 {
		g, err = verifyAlone(device, completeUse(device, o), o.Vendor)
		signed = "it is signed by the vendor"
	}
	if err != nil {
		return "", err
	}
	uuid := sameHardBound(cmp.Or(o.UUID, license.UUID(g.Client)), g.Client)
	facts := boundFacts(g, machine.Application())
	mark := markOf(uuid, facts)
	switch err := holdsFor(g, uuid, facts); {
	case err == nil, o.OtherFacts:
	case o.UUID == license.UUID{} && unreadable(g.Machine, mark) == "":
		return "", otherDevice(g.Machine, mark)
	default:
		return "", err
	}
	code := license.DeviceCode{Client: g.Client, Machine: g.Machine}
	what := fmt.Sprintf("item %s/%s until %s, for the device code %v", g.LicenseID, g.ItemID, lastDay(g), code)
	if g.Credit > 0 {
		what += ", with " + words.Plural(g.Credit, "use", "uses") + " in all"
	}
	return what + "; " + signed, lasts(g, time.Now(), code)
}

// completeUse takes what the options leave out from the license, so that it fits.
func completeUse(device *license.DeviceLicense, o *CheckOptions) *Use {
	use := o.Use
	proof, err := license.ParseProof(device.Proof)
	if err != nil || o.Exact {
		return &use
	}
	_, item, _ := proof.Certificate.Verify(o.Vendor) // verifying the grant tells what fails
	use.Product, use.Edition = cmp.Or(use.Product, item.Product), cmp.Or(use.Edition, item.Edition)
	use.Deployment = cmp.Or(use.Deployment, item.Deployment)
	if use.Version == 0 && len(item.Versions) > 0 {
		use.Version = uint32(item.Versions[0])
	}
	return &use
}
