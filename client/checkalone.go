package client

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"muster/internal/machine"
	"muster/internal/sdkspec/sentences"
	"muster/license"
)

// checkAlone is [Check] for a device license. It has one step, and needs no network.
func checkAlone(device *license.DeviceLicense, o *CheckOptions) *Diagnosis {
	step := Step{Name: StepLicense, Outcome: Passed}
	d := &Diagnosis{OK: true, Summary: "The device license holds on this machine."}
	var err error
	if step.What, err = describeAlone(device, o); err != nil {
		step.Outcome, step.What, step.Code = Failed, err.Error(), CodeOf(err)
		step.Remedy = "get a device license for this application and device from the vendor or the operator"
		if refusal := (*Error)(nil); errors.As(err, &refusal) {
			step.What, step.Remedy = refusal.What(), refusal.Remedy()
		}
		if errors.As(err, new(unreadableError)) {
			step.Remedy = sentences.FactsUnreadableRemedy
		}
		d.OK, d.Summary = false, "An application gets no license: "+step.What+"."
	}
	d.Addresses = []AddressResult{{Address: "device license", Steps: []Step{step}}}
	return d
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
	mark := markOf(uuid, boundFacts(g, machine.Device()))
	if err := holdsFor(g, uuid, mark); err != nil && o.UUID == (license.UUID{}) && unreadable(g.Machine, mark) == "" {
		return "", ErrOtherDevice // the code of this device is not known
	} else if err != nil {
		return "", err
	}
	code := license.DeviceCode{Client: g.Client, Machine: g.Machine}
	what := fmt.Sprintf("item %s/%s until %s, for the device code %v", g.LicenseID, g.ItemID, lastDay(g), code)
	if g.Credit > 0 {
		what += fmt.Sprintf(", with %d uses in all", g.Credit)
	}
	return what + "; " + signed, lasts(g, time.Now(), deviceCode(uuid, mark))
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
