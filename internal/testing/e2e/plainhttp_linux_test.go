package e2e

import (
	"os/exec"
	"strings"
	"testing"

	"muster/internal/testing/proof"
)

// otherMachine runs a server at 10.9.0.1 in a network of its own, and asks it from 10.9.0.2 and from its own address.
const otherMachine = `
ip link set lo up && ip address add 10.9.0.1/32 dev lo && ip address add 10.9.0.2/32 dev lo
url=$1 && shift
mkfifo out
"$@" <<<"a long passphrase" >out 2>log &
trap 'kill $!; wait' EXIT
exec 3<out
grep -q '^ready' <&3
for from in 10.9.0.2 10.9.0.1; do
	curl -sS --noproxy '*' --interface $from -o $from -w '%{http_code} ' "http://10.9.0.1$url"
done
cat 10.9.0.2`

// A port without TLS refuses other machines, and names the flags that end the refusal. [OPS-11]
func TestPlainHTTPFromAnotherMachine(t *testing.T) {
	proof.Slow(t)
	skipWithout(t, "unshare", "ip", "curl")
	if err := exec.Command("unshare", "--map-root-user", "--net", "true").Run(); err != nil {
		t.Skip("no network namespace can be made: ", err)
	}
	servers := map[string][]string{
		"muster": {built(t), "serve", "--data=data", "--binding=key", "--disk-floor=0", "--admin=10.9.0.1:80", "--metrics-listen=:81"},
		"vendor": {builtVendor(t), "serve", "--data=data", "--vendor=Acme", "--passphrase-file=/dev/stdin", "--listen=:80", "--customers=:81"},
	}
	for _, c := range []struct{ server, flag, url, want, text string }{
		{"muster", "", "/setup", "403 200", "--admin-plain-http"},
		{"muster", "", "/api/v1/items", "403 401", "--admin-proxied-from"},
		{"muster", "", ":81/metrics", "403 401", "--admin-tls"},
		{"muster", "", "/readyz", "200 200", ""},
		{"muster", "--admin-plain-http", "/setup", "200 200", ""},
		{"muster", "--admin-proxied-from=10.9.0.2/32", "/setup", "200 200", ""},
		{"muster", "--metrics-open", ":81/metrics", "200 200", ""},
		{"muster", "--metrics-open", "/metrics", "403 401", ""},
		{"vendor", "", "/setup", "403 200", "--plain-http"},
		{"vendor", "", ":81/", "403 200", "--tls"},
		{"vendor", "", ":81/healthz", "200 200", ""},
		{"vendor", "", ":81/api/v1/licenses", "401 401", ""},    // the daily contact of license servers
		{"vendor", "", ":81/api/v1/license-key", "405 405", ""}, // applications post their codes here
		{"vendor", "--plain-http", ":81/", "200 200", ""},
		{"vendor", "--proxied-from=10.9.0.2/32", ":81/", "200 200", ""},
	} {
		cmd := exec.Command("unshare", "--map-root-user", "--net", "bash", "-ec", otherMachine, "bash", c.url)
		cmd.Args = append(append(cmd.Args, servers[c.server]...), strings.Fields(c.flag)...)
		cmd.Dir = t.TempDir()
		if got := outputOf(t, cmd); !strings.HasPrefix(got, c.want) || !strings.Contains(got, c.text) {
			t.Errorf("%s %s, %s: %.500s\nwant %s with %q", c.server, c.flag, c.url, got, c.want, c.text)
		}
	}
}
