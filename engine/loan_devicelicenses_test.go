package engine

import (
	"cmp"
	"errors"
	"slices"
	"testing"

	"muster/engine/catalog"
	"muster/license"
)

// issuing issues a device license for item 1 in project 1.
func issuing(l DeviceLicense) func(*Core) error {
	return func(c *Core) error {
		l.Project, l.Item = 1, cmp.Or(l.Item, 1)
		_, err := c.IssueDeviceLicense(l)
		return err
	}
}

// issue returns the device license as it is stored.
func (b *bed) issue(l DeviceLicense) DeviceLicense {
	b.t.Helper()
	b.edit(issuing(l))
	stored, err := b.core.DeviceLicense(slices.Max(b.core.DeviceLicenses()))
	if err != nil {
		b.t.Fatal(err)
	}
	return stored
}

func codeOf(client byte, machine uint64) license.DeviceCode {
	return license.DeviceCode{Client: license.UUID{client}, Machine: machine}
}

func TestDeviceLicenseEndsWithTheItemThatItDependsOn(t *testing.T) { // [ALONE-2]
	b := newBed(t)
	b.imported("1", []string{"ChargeWay", "device-yearly", "DependsOn", "i2"},
		[]string{"Product", "Base", "ChargeWay", "device-yearly", "Expiry", "2026-12-31"})
	equal(t, "the end", b.issue(DeviceLicense{Code: codeOf(1, 0)}).Until, b.item(2).End())
}

func TestDeviceLicenseOfAnAddOnNeedsThatOfItsBase(t *testing.T) { // [MOD-1] [ALONE-4]
	const machine, otherMachine = 0x0001_0001_0001_0001, 0x0002_0002_0002_0002
	b := newBed(t)
	b.imported("1", []string{"ChargeWay", "device-yearly", "Modules", "none"},
		[]string{"ChargeWay", "device-yearly", "Modules", "FEA", "DependsOn", "i1"})
	addOn := DeviceLicense{Code: codeOf(1, machine), Item: 2}
	b.wantRefusal("no device license for its base, item i1", issuing(addOn))

	base := b.issue(DeviceLicense{Code: addOn.Code, Until: b.now.Add(30 * aDay).Unix()})
	b.wantRefusal("no device license for its base", issuing(DeviceLicense{Code: codeOf(1, otherMachine), Item: 2}))
	b.wantRefusal("extend that one first", issuing(DeviceLicense{Code: addOn.Code, Item: 2, Until: base.Until + 1}))
	equal(t, "the end", b.issue(addOn).Until, base.Until)

	b.tick(30 * aDay)
	b.wantRefusal("no device license for its base", issuing(addOn))
	base = b.issue(DeviceLicense{Code: addOn.Code})
	equal(t, "the end after a renewal", b.issue(addOn).Until, base.Until)
}

func TestDeviceLicenseCountsInstancesOnlyWhereTheItemDoes(t *testing.T) { // [ALONE-2]
	b := newBed(t)
	b.imported("1", nodeLocked, []string{"ChargeWay", "concurrent-instance", "Borrow", "14d"})
	equal(t, "the instances of a device item", b.issue(DeviceLicense{Code: codeOf(1, 0)}).Instances, 0)
	equal(t, "the default instances", b.issue(DeviceLicense{Code: codeOf(2, 0), Item: 2}).Instances, 1)
	b.issue(DeviceLicense{Code: codeOf(3, 0), Item: 2, Instances: 4})
	equal(t, "the instances of a renewal", b.issue(DeviceLicense{Code: codeOf(3, 0), Item: 2}).Instances, 4)
}

func TestDeviceLicenseIsRefused(t *testing.T) { // [ALONE-2] [ALONE-4]
	const machine, newCard, newCardAndBoard = 0x0001_0002_0003_0004, 0x0001_0002_0003_0005, 0x0001_0002_0006_0005
	t.Run("for an item of another project", func(t *testing.T) {
		b := newBed(t)
		p := b.imported("1", nodeLocked, nodeLocked)
		b.editProject(p, catalog.ProjectEdit{Items: []uint32{2}})
		b.wantRefusal("not in the project", issuing(DeviceLicense{Code: codeOf(1, 0)}))
	})
	t.Run("for a blocked device", func(t *testing.T) {
		b := newBed(t)
		_, d := b.fullItem(nodeLocked, 1)
		b.block(d[0])
		b.wantRefusal("is blocked", issuing(DeviceLicense{Code: license.DeviceCode{Client: d[0].uuid}}))
	})
	t.Run("for a machine that was replaced part by part", func(t *testing.T) {
		b := newBed(t)
		b.imported("1", nodeLocked)
		b.issue(DeviceLicense{Code: codeOf(1, machine)})
		equal(t, "the machine of the renewal", b.issue(DeviceLicense{Code: codeOf(1, newCard)}).Code.Machine, machine)
		b.wantRefusal("another machine", issuing(DeviceLicense{Code: codeOf(1, newCardAndBoard)}))
	})
	t.Run("beyond the project's new devices per day", func(t *testing.T) {
		b := newBed(t)
		b.editProject(b.imported("1", nodeLocked), catalog.ProjectEdit{NewDevicesMax: new(uint64(1))})
		b.issue(DeviceLicense{Code: codeOf(1, 0)})
		b.wantRefusal("no more new devices", issuing(DeviceLicense{Code: codeOf(2, 0)}))
		equal(t, "the held seats", b.held(1), 1)
	})
	t.Run("for a seat that is kept for a waiter", func(t *testing.T) {
		b := newBed(t)
		p, d := b.fullItem([]string{"ChargeWay", "server", "Borrow", "14d"}, 1)
		b.device(p).queue(want("DBR"))
		d[0].release()
		b.wantRefusal("no free seat", issuing(DeviceLicense{Code: codeOf(1, 0)}))
	})
	t.Run("for a reserve that another project needs", func(t *testing.T) {
		b := newBed(t)
		office := b.imported("1", []string{"ChargeWay", "concurrent-device", "Quota", "3", "Borrow", "14d"})
		lab := b.second(office)
		b.reserve(lab, 2)
		b.device(lab).granted(b.borrowing(want("DBR"), aDay))
		b.wantServed("++", b.device(lab), b.device(office))
		b.issue(DeviceLicense{Code: codeOf(1, 0)})
		b.wantRefusal("no free seat", issuing(DeviceLicense{Code: codeOf(2, 0)}))
	})
}

func TestEndedDeviceLicensesMakeRoomForNewOnes(t *testing.T) { // [ALONE-2]
	b := newBed(t)
	b.imported("1", nodeLocked)
	order := DeviceLicense{Code: codeOf(1, 0), Until: b.now.Add(aDay).Unix()}
	b.edit(func(c *Core) (err error) {
		for range DeviceLicensesMax {
			err = errors.Join(err, issuing(order)(c))
		}
		return err
	})
	equal(t, "the licenses in use", b.core.deviceLicensesInUse(), DeviceLicensesMax)
	b.wantRefusal("which is the limit", issuing(order))

	b.tick(aDay)
	equal(t, "the next serial number", b.issue(DeviceLicense{Code: codeOf(1, 0)}).Serial, DeviceLicensesMax+1)
	equal(t, "the stored licenses", len(b.core.DeviceLicenses()), DeviceLicensesMax)
}
