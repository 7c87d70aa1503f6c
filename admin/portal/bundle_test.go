package portal

import (
	"strings"
	"testing"

	"muster/admin/access"
	"muster/internal/input"
	"muster/internal/testing/bundle"
)

func TestPastedBundle(t *testing.T) {
	v := newBed(t).as(access.RoleAdmin)
	pasted := strings.ReplaceAll(bundle.Of(t, input.PEMMax), "\n", "\r\n")
	form := []string{"url", "https://hooks.example.com", "secret", "a secret of the operator", "trust", "ca", "ca"}
	v.done("/alerts/webhook", append(form, pasted)...)
	v.post("/alerts/webhook", append(form, pasted+pasted)...).has("certificates to trust may have 1 MiB")
}
