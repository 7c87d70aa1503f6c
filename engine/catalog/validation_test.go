package catalog

import (
	"testing"

	"muster/protocol"
)

func TestValidationFields(t *testing.T) { // [PRJ-5]
	all := Validation{
		Domains:      []string{"shop.example.com", "*.example.org"},
		Applications: []string{"com.acme.app"},
		Processes:    []string{"reader.exe"},
	}
	onlyMobile := Validation{Applications: []string{"com.acme.app"}}
	rows := []struct {
		v                 Validation
		deployment, value string
		code              protocol.Code
	}{
		{Validation{}, "browser", "anything", protocol.OK},
		{all, "browser", "shop.example.com", protocol.OK},
		{all, "browser", "Shop.Example.COM.", protocol.OK},
		{all, "browser", "example.com", protocol.DomainMismatch},
		{all, "browser", "a.example.org", protocol.OK},
		{all, "browser", "a.b.example.org", protocol.OK},
		{all, "browser", "example.org", protocol.DomainMismatch},
		{all, "browser", "evilexample.org", protocol.DomainMismatch},
		{all, "browser", "", protocol.DomainMismatch},
		{all, "mobile", "com.acme.app", protocol.OK},
		{all, "mobile", "com.acme.other", protocol.ValidationMismatch},
		{all, "desktop", "reader.exe", protocol.OK},
		{all, "desktop", "Reader", protocol.OK},
		{all, "desktop", "", protocol.ValidationMismatch},
		{all, "server", "other", protocol.ValidationMismatch},
		{onlyMobile, "browser", "shop.example.com", protocol.ValidationMismatch},
		{onlyMobile, "desktop", "com.acme.app", protocol.ValidationMismatch},
	}
	for _, row := range rows {
		in := &protocol.CheckIn{Deployment: []byte(row.deployment), Validation: []byte(row.value)}
		if got := row.v.Admits(in); got != row.code {
			t.Errorf("%s %q: %v, want %v", row.deployment, row.value, got, row.code)
		}
	}
}

// A probe without a value passes if some value would.
func TestValidationOfProbes(t *testing.T) {
	v := Validation{Domains: []string{"shop.example.com"}}
	for deployment, want := range map[string]protocol.Code{
		"": protocol.OK, "browser": protocol.OK, "desktop": protocol.ValidationMismatch,
	} {
		if got := v.Admits(&protocol.CheckIn{Partial: true, Deployment: []byte(deployment)}); got != want {
			t.Errorf("%q: %v, want %v", deployment, got, want)
		}
	}
}
