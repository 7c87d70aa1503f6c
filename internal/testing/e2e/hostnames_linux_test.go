package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/admin"
)

// adminPort is port 48080 of a pod.
type adminPort struct {
	t       *testing.T
	network string // the file of its network namespace
	data    string
	cert    string // the file that clients trust
}

// answersAs checks that portal, API and metrics answer by these host names, with a certificate that is valid for them.
func (p adminPort) answersAs(hosts ...string) {
	p.t.Helper()
	skipWithout(p.t, "nsenter", "curl")
	for _, host := range hosts {
		for _, path := range []string{"/", "/api/v1/tokens", "/metrics"} {
			out, err := p.get("https://" + host + ":48080" + path)
			if err != nil {
				p.t.Errorf("%s by the name %s: %v\n%s", path, host, err, out)
			}
		}
	}
}

// get connects to the loopback address, whatever host the URL names.
func (p adminPort) get(url string) ([]byte, error) {
	token := strings.TrimSpace(readFile(p.t, filepath.Join(p.data, admin.TokenFile)))
	return exec.Command("nsenter", "--net="+p.network, "curl", "-sS", "--fail-with-body", "--location",
		"--noproxy", "*", "--connect-to", "::127.0.0.1:", "--cacert", p.cert,
		"--oauth2-bearer", token, url).CombinedOutput()
}

func skipWithout(t *testing.T, tools ...string) {
	t.Helper()
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not installed", tool)
		}
	}
}

// outputOf runs a command that must succeed.
func outputOf(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	return string(out)
}
