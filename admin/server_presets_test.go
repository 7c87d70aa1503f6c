package admin

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

type followingBed struct{ *bed }

func (followingBed) Condition() Condition { return Condition{State: StateFollowing} }

func TestLicenseFileOnAFollowerIsNamed(t *testing.T) { // [TOOL-3] [ACT-3]
	b, file := newBed(t), filepath.Join(t.TempDir(), "a.lic")
	license := b.licenseText("1001", "2001")
	if err := os.WriteFile(file, license, 0o600); err != nil {
		t.Fatal(err)
	}
	config := b.config()
	config.LicenseServer, config.Presets.LicenseFiles = followingBed{b}, []string{file}
	follower := New(config)
	follower.ApplyPresets(t.Context())
	if got := follower.presets.list(); len(got) != 1 || !strings.Contains(got[0].Text, "1001 is not imported yet") {
		t.Fatalf("the problems are %v", got)
	}
	b.call(localToken, "POST", "/api/v1/license-files", text(license), 201, nil)
	follower.ApplyPresets(t.Context())
	if got := follower.presets.list(); len(got) > 0 {
		t.Errorf("after the leader's import, the problems are %v", got)
	}
}
