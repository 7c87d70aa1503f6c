package c_test

import (
	"bufio"
	"os/exec"
	"strings"
	"testing"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/license/issue"
	"muster/sdk/testserver"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// travel runs a program of examples/travel: with a device license, and behind a device that holds the only seat.
func travel(t *testing.T, program string) {
	s := must(testserver.Start())
	defer s.Close()
	key := must(s.License(testserver.Item("cad", "Cad", "concurrent-device", "1",
		license.Field{Name: "OveruseBudget", Value: "0"}, license.Field{Name: "Borrow", Value: "14d"},
		license.Field{Name: "Values", Value: "MaxCores=16"}))).String()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("VENDOR_KEY", s.VendorKey)
	t.Setenv("LICENSE_KEY", "")
	code, _, _ := strings.Cut(run(t, ".", program), "\n")
	device := issue.Device{Item: "cad", Code: must(license.ParseDeviceCode(code)), Serial: 1}
	t.Setenv("LICENSE_KEY", must(s.DeviceLicense(device)).String())
	if out := run(t, ".", program); out != "MaxCores=16" {
		t.Errorf("with a device license, %s said %q", program, out)
	}

	holder := must(spool.Open(spool.Options{
		Dir: t.TempDir(), LicenseKey: key, Vendor: must(spool.VendorKeys(s.VendorKey)),
		Use: client.Use{Product: "Cad", Version: 3},
	}))
	defer holder.Close()
	must(holder.CheckIn(t.Context()))
	t.Setenv("LICENSE_KEY", key)
	c, out := exec.CommandContext(t.Context(), program), &strings.Builder{}
	c.Stdout = out
	told := bufio.NewReader(must(c.StderrPipe()))
	must(0, c.Start())
	position, _ := told.ReadString('\n')
	must(0, holder.Release(t.Context()))
	if err := c.Wait(); err != nil || position+out.String() != "position 1 in the queue\nMaxCores=16\nborrowed\n" {
		t.Errorf("%s said %q and %q; %v", program, position, out, err)
	}
}
