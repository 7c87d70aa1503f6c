package lint

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// arrows says which packages of this module each package may import.
var arrows = map[string][]string{
	"protocol":                     {},
	"internal/quota":               {},
	"internal/priority":            {},
	"license":                      {"internal/hashcost", "internal/pasted", "internal/unsigned", "internal/words"},
	"internal/unsigned":            {},
	"internal/machine":             {},
	"internal/sdkspec":             {},
	"internal/sdkspec/sentences":   {},
	"internal/sdkspec/timing":      {},
	"license/ledger":               {"license", "internal/quota", "internal/words"},
	"license/ledger/ledgertest":    {"license/ledger", "license"},
	"internal/machine/tpm":         {},
	"internal/datagram":            {"internal/errno"},
	"internal/accept":              {"internal/errno"},
	"internal/testing/allocation":  {},
	"internal/testing/faults":      {},
	"internal/freeport":            {"internal/errno"},
	"internal/testing/guest":       {},
	"internal/testing/released":    {"bench", "client", "cmd/muster/program", "license", "protocol"},
	".":                            {"client", "client/spool", "license", "protocol"},
	"docs":                         {},
	"internal/manual":              {},
	"internal/build":               {},
	"internal/private":             {},
	"internal/deviceuses":          {"license", "protocol"},
	"internal/pasted":              {},
	"internal/textfile":            {},
	"internal/words":               {},
	"internal/calendar":            {},
	"internal/itemwords":           {"internal/quota", "internal/words", "license"},
	"internal/hashcost":            {},
	"internal/testing/grafana":     {},
	"internal/testing/links":       {},
	"internal/testing/mailed":      {},
	"internal/testing/testclock":   {},
	"internal/testing/onday":       {"internal/testing/testclock"},
	"internal/testing/proof":       {},
	"internal/testing/stored":      {},
	"internal/testing/tamper":      {},
	"internal/testing/traces":      {},
	"internal/testing/typecheck":   {},
	"internal/uplot":               {},
	"internal/errno":               {},
	"internal/fips":                {},
	"internal/systemd":             {},
	"internal/diskspace":           {},
	"internal/files":               {"internal/sdkspec/sentences"},
	"internal/patience":            {"internal/files", "internal/sdkspec/timing", "license"},
	"internal/owner":               {"internal/files"},
	"internal/inplace":             {"internal/files", "internal/owner"},
	"internal/memory":              {},
	"internal/build/roots":         {},
	"internal/problems":            {},
	"activation/code":              {"internal/code"},
	"internal/notices":             {},
	"internal/logqueue":            {},
	"internal/forecast":            {},
	"internal/input":               {},
	"internal/terminal":            {"internal/input"},
	"internal/spending":            {"client", "internal/words", "license"},
	"internal/cli":                 {"internal/input", "internal/remote", "internal/terminal"},
	"internal/web":                 {"internal/accept", "internal/certificate", "internal/chain", "internal/input", "internal/notices", "internal/words"},
	"internal/testing/browsertest": {},
	"internal/testing/saved":       {},
	"internal/certificate":         {"internal/files", "internal/input", "internal/notices", "internal/problems"},
	"internal/testing/bundle":      {"internal/outbound"},
	"internal/chain":               {},
	"internal/accounts":            {"internal/files", "internal/hashcost", "internal/notices", "internal/web", "internal/web/rest", "internal/fips"},
	"internal/accounts/forms":      {"internal/accounts", "internal/web", "internal/web/pages"},
	"internal/outbound":            {"internal/input", "internal/pasted", "internal/web"},
	"internal/remote":              {"internal/errno", "internal/input", "internal/outbound", "internal/web", "internal/owner"},
	"internal/web/rest":            {"internal/web"},
	"internal/web/help":            {"docs", "internal/manual", "internal/web/pages"},
	"internal/web/pages":           {"internal/chain", "internal/input", "internal/outbound", "internal/uplot", "internal/web", "internal/backups"},
	"internal/testing/walk":        {},
	"storage/journal":              {"internal/files"},
	"storage/journal/simdisk":      {"storage/journal"},
	"storage/raftlog":              {"storage/journal"},
	"storage/cluster":              {"internal/accept", "internal/errno", "internal/notices", "storage/raftlog"},
	"engine/table":                 {},
	"engine/catalog":               {"internal/pasted", "protocol", "license", "internal/quota", "internal/words"},
	"engine":                       {"engine/catalog", "engine/table", "internal/quota", "license/ledger", "protocol", "license", "internal/deviceuses", "internal/words"},
	"engine/decider":               {"engine", "engine/catalog", "engine/table", "protocol"},
	"engine/session":               {"engine", "engine/catalog", "engine/decider", "internal/notices", "internal/priority", "protocol", "internal/problems"},
	"engine/front":                 {"internal/datagram", "engine", "engine/catalog", "engine/session", "internal/accept", "internal/errno", "internal/notices", "internal/web", "protocol"},
	"server/judge":                 {},
	"server/parts":                 {"engine/decider", "engine/front", "engine/session", "internal/notices", "license/ledger", "storage", "internal/problems"},
	"server/replica": {
		"admin", "admin/metrics", "engine", "engine/catalog", "engine/decider", "engine/front", "engine/session", "internal/build", "internal/errno", "internal/machine", "internal/notices", "internal/web",
		"license", "license/ledger", "server/parts", "storage", "storage/cluster", "storage/raftlog", "internal/accept", "internal/owner", "internal/problems",
	},
	"server/adminserver": {
		"admin", "internal/backups", "admin/metrics", "admin/portal", "engine", "engine/catalog", "engine/decider", "engine/front", "engine/session", "internal/build", "internal/accounts", "internal/certificate", "internal/files", "internal/outbound", "internal/web",
		"license", "license/ledger", "server/parts", "server/replica", "storage", "internal/accept", "internal/problems", "internal/monitoring",
	},
	"server":                   {"admin", "internal/backups", "engine", "engine/decider", "engine/front", "engine/session", "internal/certificate", "internal/machine", "internal/notices", "license", "protocol", "server/adminserver", "server/parts", "server/replica", "storage", "storage/cluster", "internal/problems", "engine/catalog", "internal/memory", "internal/diskspace", "internal/build"},
	"storage":                  {"engine", "engine/catalog", "engine/table", "internal/files", "internal/private", "license", "internal/machine", "storage/journal", "storage/raftlog", "internal/fips", "internal/owner", "internal/inplace", "internal/errno", "internal/diskspace"},
	"client":                   {"internal/patience", "internal/code", "internal/words", "protocol", "license", "internal/errno", "internal/machine", "internal/sdkspec/sentences", "internal/sdkspec/timing"},
	"client/spool":             {"internal/errno", "internal/patience", "internal/code", "internal/words", "client", "internal/files", "protocol", "license", "internal/machine", "internal/sdkspec/sentences", "internal/sdkspec/timing"},
	"client/deviceqr":          {"license"},
	"admin":                    {"admin/access", "admin/alerts", "admin/audit", "internal/backups", "admin/metrics", "admin/objects", "admin/signon", "admin/usage", "admin/vendorapi", "engine", "engine/catalog", "internal/certificate", "internal/chain", "internal/forecast", "internal/input", "internal/accounts", "internal/notices", "internal/outbound", "internal/pasted", "internal/web", "internal/web/rest", "license", "license/ledger", "protocol", "internal/quota", "internal/problems", "internal/monitoring"},
	"admin/access":             {"admin/audit", "admin/objects", "engine", "engine/catalog", "internal/accounts", "internal/web"},
	"admin/alerts":             {"internal/outbound", "license", "internal/words", "internal/problems"},
	"admin/audit":              {"admin/objects", "engine", "engine/catalog", "internal/chain", "internal/web"},
	"internal/backups":         {"internal/diskspace", "internal/files", "internal/accounts", "internal/inplace", "internal/problems", "internal/web"},
	"internal/manpages":        {"internal/build"},
	"internal/monitoring":      {"internal/backups", "internal/problems", "internal/web"},
	"admin/usage":              {"admin/alerts", "admin/objects", "engine", "engine/catalog", "internal/forecast", "internal/quota", "internal/web", "license", "protocol"},
	"admin/metrics":            {"admin/alerts", "engine", "engine/catalog", "license", "protocol", "internal/problems", "internal/monitoring"},
	"admin/objects":            {"engine", "engine/catalog"},
	"admin/admintest":          {"engine", "engine/catalog", "license"},
	"admin/portal":             {"internal/pasted", "admin", "admin/access", "admin/alerts", "admin/audit", "internal/backups", "admin/signon", "internal/chain", "internal/input", "internal/accounts", "internal/accounts/forms", "internal/outbound", "internal/web", "internal/web/help", "internal/web/pages", "license", "internal/problems"},
	"admin/vendorapi":          {"internal/code", "internal/outbound", "internal/pasted", "internal/web", "license"},
	"admin/signon":             {"internal/pasted", "internal/accounts", "internal/outbound"},
	"cmd/muster/demo":          {"admin", "admin/access", "bench", "client", "client/spool", "engine", "internal/accounts", "internal/chain", "internal/input", "internal/machine", "internal/remote", "internal/web", "license", "protocol", "server"},
	"cmd/muster/job":           {"client", "client/spool", "cmd/muster/operator", "internal/errno", "internal/files", "internal/machine", "internal/patience", "internal/input", "internal/remote", "internal/sdkspec/sentences", "internal/sdkspec/timing", "internal/unsigned", "license", "protocol", "internal/cli", "internal/spending", "internal/terminal"},
	"cmd/muster/rehearse":      {"admin", "admin/access", "bench", "internal/accounts", "internal/freeport", "internal/input", "internal/remote", "license", "license/issue", "server"},
	"cmd/muster/operator":      {"internal/words", "admin", "admin/access", "admin/alerts", "internal/backups", "client", "client/spool", "engine", "engine/catalog", "internal/accounts", "internal/pasted", "internal/certificate", "internal/chain", "internal/input", "internal/machine", "internal/outbound", "internal/remote", "internal/web", "license", "server", "server/replica", "storage", "storage/cluster", "storage/journal", "internal/fips", "internal/owner", "internal/problems", "internal/inplace", "internal/memory", "internal/cli", "internal/files", "internal/terminal", "internal/spending"},
	"license/issue":            {"internal/pasted", "internal/input", "license", "protocol", "internal/deviceuses", "internal/terminal"},
	"activation":               {"activation/api", "activation/customer", "activation/portal", "activation/signer", "activation/store", "internal/build", "internal/certificate", "internal/files", "internal/accounts", "internal/notices", "internal/web", "license", "internal/accept", "internal/problems", "internal/backups", "internal/input", "internal/monitoring"},
	"activation/access":        {"activation/store", "internal/accounts", "internal/chain", "internal/web"},
	"activation/api":           {"activation/access", "activation/hosts", "activation/hostsync", "activation/outbox", "activation/outlook", "activation/sale", "activation/signer", "activation/store", "activation/tables", "internal/accounts", "internal/chain", "internal/code", "internal/forecast", "internal/itemwords", "internal/notices", "internal/outbound", "internal/problems", "internal/web", "internal/web/rest", "license", "license/issue", "license/ledger", "internal/backups", "internal/monitoring"},
	"internal/code":            {"internal/pasted"},
	"activation/command":       {"internal/web", "activation", "activation/api", "activation/signer", "internal/input", "internal/outbound", "internal/remote", "internal/web/pages", "license/issue", "internal/itemwords", "internal/backups", "internal/accounts", "internal/cli", "internal/terminal"},
	"activation/customer":      {"activation/api", "internal/web", "internal/web/pages", "license", "internal/itemwords"},
	"activation/hosts":         {"activation/store", "internal/outbound", "internal/web", "license"},
	"activation/hostedtest":    {"activation", "activation/api", "activation/signer", "admin", "engine/decider", "internal/freeport", "internal/machine", "internal/remote", "license", "license/issue", "server", "server/replica"},
	"activation/outbox":        {"activation/store", "internal/chain", "internal/outbound", "internal/problems"},
	"activation/outlook":       {"internal/forecast", "internal/quota", "license", "license/ledger"},
	"activation/portal":        {"activation/access", "activation/api", "activation/outbox", "activation/outlook", "activation/signer", "internal/chain", "internal/input", "internal/accounts/forms", "internal/outbound", "internal/web", "internal/web/pages", "license", "license/issue", "internal/itemwords", "internal/web/help"},
	"activation/hostsync":      {"activation/hosts", "activation/outbox", "activation/sale", "activation/signer", "activation/store", "internal/notices", "internal/web", "license"},
	"activation/sale":          {"internal/pasted", "activation/hosts", "activation/outbox", "activation/signer", "activation/store", "internal/accounts", "internal/chain", "internal/code", "internal/input", "internal/itemwords", "internal/outbound", "internal/problems", "internal/web", "license", "license/issue", "license/ledger"},
	"activation/tables":        {"activation/outbox", "activation/sale", "activation/signer", "activation/store", "internal/input", "internal/itemwords", "internal/web", "license"},
	"activation/signer":        {"activation/store", "internal/chain", "internal/input", "internal/web", "license", "license/issue"},
	"activation/store":         {"internal/chain", "internal/diskspace", "internal/files", "internal/inplace", "internal/owner"},
	"examples/desktop":         {"client/deviceqr"},
	"examples/function":        {},
	"examples/runner":          {},
	"examples/solver":          {},
	"examples/scanner":         {"client", "client/spool", "license"},
	"sdk":                      {},
	"sdk/c":                    {},
	"sdk/conformance":          {"internal/testing/testclock", "protocol", "activation/api", "activation/hostedtest", "activation/signer", "client", "client/spool", "engine", "engine/catalog", "internal/build", "internal/freeport", "internal/hashcost", "internal/sdkspec/sentences", "license", "license/issue", "sdk/native", "sdk/testserver"},
	"sdk/conformance/driver":   {"client", "client/spool", "license", "sdk/native"},
	"sdk/native":               {"internal/code", "client", "client/deviceqr", "client/spool", "internal/sdkspec/sentences", "internal/sdkspec/timing", "license", "protocol"},
	"sdk/react-native":         {},
	"sdk/react-native/host":    {"internal/machine"},
	"sdk/testserver":           {"internal/testing/testclock", "engine", "engine/catalog", "license", "license/issue", "protocol", "server/sim"},
	"sdk/testserver/shop":      {"activation/api", "activation/hostedtest", "activation/signer", "client/spool", "internal/hashcost"},
	"sdk/testserver/serve":     {"internal/testing/testclock", "engine", "engine/catalog", "license", "license/issue", "sdk/testserver"},
	"sdk/typescript/test/peer": {"protocol"},
	"bench":                    {"bench/pace", "client", "internal/datagram", "internal/freeport", "internal/remote", "internal/sdkspec/timing", "internal/web", "license", "protocol"},
	"bench/pace":               {},
	"bench/lab":                {"bench", "bench/pace", "client", "engine/decider", "internal/build", "internal/input", "internal/uplot", "license", "protocol", "storage/journal", "internal/terminal", "internal/spending"},
	"bench/peer":               {"internal/datagram", "storage/journal"},
	"bench/attack":             {"bench", "client", "protocol", "license"},
	"bench/hosted": {
		"activation/api", "activation/hostedtest", "activation/signer", "client", "client/spool", "internal/machine",
		"license", "license/issue", "protocol", "server",
	},
	"bench/width": {
		"admin", "bench", "client", "engine", "engine/catalog", "engine/decider", "internal/remote", "license",
		"protocol", "server",
	},
	"server/sim": {
		"protocol", "license", "internal/machine", "internal/datagram", "storage/journal", "storage/journal/simdisk", "storage",
		"engine", "engine/catalog", "engine/table", "engine/decider", "engine/front", "engine/session", "server", "client", "client/spool", "internal/files", "admin", "admin/alerts", "bench", "bench/peer",
	},

	"activation/store/storetest":  {"activation/store"},
	"internal/examples":           {},
	"internal/testing/apiclients": {},
	"internal/testing/reference":  {"internal/examples", "internal/manual", "internal/web", "internal/web/rest", "license"},
	"internal/testing/simtime":    {"client", "internal/machine", "license", "protocol", "sdk/testserver"},
}

// libraryImporters lists the only packages that may import each large library.
var libraryImporters = map[string][]string{
	"github.com/panjf2000/gnet/v2":        {"engine/front"},
	"github.com/dgraph-io/badger/v4":      {"storage"},
	"github.com/vmihailenco/msgpack/v5":   {"protocol"},
	"github.com/prometheus/client_golang": {"activation/api", "admin/metrics", "internal/monitoring", "internal/testing/reference"},
	"github.com/wneessen/go-mail":         {"internal/outbound"},
	"modernc.org/sqlite":                  {"activation/store"},
	"github.com/go-webauthn/webauthn":     {"internal/accounts"},
	"github.com/pquerna/otp":              {"internal/accounts", "activation/access", "admin/access", "admin/portal", "internal/testing/released"}, // all but the first only in tests
	"github.com/boombuler/barcode":        {"internal/web/pages", "client/deviceqr"},
	"github.com/yuin/goldmark":            {"internal/manual"},
	"github.com/cloudflare/circl":         {"engine/session"},
	"filippo.io/age":                      {"cmd/muster/operator"},
	"github.com/google/go-tpm":            {"internal/machine/tpm"},
	"go.etcd.io/raft/v3":                  {"storage/cluster"},
	"golang.org/x/mod":                    {"license/ledger", "license/issue"},
	"github.com/coreos/go-systemd/v22":    {"internal/systemd"},
	// internal/input reads the files that users supply; license/issue walks its YAML, and bench has a
	// file format of its own.
	"encoding/csv":       {"internal/input", "internal/web", "admin"},
	"go.yaml.in/yaml/v3": {"internal/input", "license/issue", "bench/lab"},
}

const module = "muster/"

func TestImportArrows(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	seen := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (strings.HasPrefix(d.Name(), ".") && path != root || d.Name() == "testdata" || d.Name() == "muster-data") {
			return filepath.SkipDir
		}
		if filepath.Ext(path) != ".go" {
			return nil
		}
		rel, err := filepath.Rel(root, filepath.Dir(path))
		if err != nil {
			return err
		}
		from := filepath.ToSlash(rel)
		if arrows[from] == nil && !importsAll(from) {
			if !seen[from] {
				t.Errorf("add package %s to the table arrows in internal/testing/lint/arrows_test.go, with what it may import", from)
			}
			seen[from] = true
			return nil
		}
		seen[from] = true
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range file.Imports {
			to, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			checkImport(t, from, to, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for from := range arrows {
		if !seen[from] {
			t.Errorf("the table arrows names package %s, which does not exist", from)
		}
	}
}

// importsAll says whether a package without a row in arrows may import everything.
func importsAll(from string) bool {
	return strings.HasPrefix(from, "cmd/") || from == "internal/testing/e2e" || from == "internal/testing/lint" ||
		from == "internal/testing/remedies"
}

func checkImport(t *testing.T, from, to, path string) {
	t.Helper()
	allowed := arrows[from]
	if allowed == nil {
		return
	}
	inner, ours := strings.CutPrefix(to, module)
	alwaysAllowed := inner == "internal/words" || inner == "internal/calendar" || inner == "internal/textfile" ||
		inner == "internal/itemwords" && slices.Contains(allowed, "license")
	if ours && inner != from && !alwaysAllowed && !slices.Contains(allowed, inner) && !strings.HasSuffix(path, "_test.go") {
		t.Errorf("%s: %s may not import %s, only %s", path, from, inner, strings.Join(allowed, ", "))
	}
	for library, importers := range libraryImporters {
		if (to == library || strings.HasPrefix(to, library+"/")) && !slices.Contains(importers, from) {
			t.Errorf("%s: %s may be imported by %s only", path, library, strings.Join(importers, ", "))
		}
	}
}
