package e2e

import (
	"bytes"
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"muster/cmd/muster/program"
	"muster/internal/testing/proof"
	"muster/protocol"
)

// operatingTable is the first column of the table below a heading of
// docs/reference/errors.md or docs/reference/prometheus-alerts.md, row by row.
func operatingTable(t *testing.T, heading string) (rows []string) {
	t.Helper()
	text := readFile(t, "../../../docs/reference/errors.md") + readFile(t, "../../../docs/reference/prometheus-alerts.md")
	_, section, found := strings.Cut(text, "# "+heading+"\n")
	if !found {
		t.Fatalf("the manual has no %q", heading)
	}
	section, _, _ = strings.Cut(section, "\n#")
	for _, line := range strings.Split(section, "\n") {
		if strings.HasPrefix(line, "| ") {
			rows = append(rows, strings.TrimSpace(strings.Split(line, " | ")[0][1:]))
		}
	}
	return rows[1:] // without the header
}

// holdTable compares the rows of a table with what there is.
func holdTable(t *testing.T, heading string, rows, there []string) {
	t.Helper()
	for _, name := range there {
		if n := len(slices.DeleteFunc(slices.Clone(rows), func(r string) bool { return r != name })); n != 1 {
			t.Errorf("%s: %s has %d rows", heading, name, n)
		}
	}
	for _, row := range rows {
		if !slices.Contains(there, row) {
			t.Errorf("%s: there is no %s", heading, row)
		}
	}
}

// constants are the whole numbers among the constants of a file that match.
func constants(t *testing.T, path string, match func(name string, spec *ast.ValueSpec) bool) (values []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Values) == 1 && match(spec.Names[0].Name, spec) {
			if v, ok := spec.Values[0].(*ast.BasicLit); ok && v.Kind == token.INT {
				values = append(values, v.Value)
			}
		}
		return true
	})
	return values
}

// The manual has a row for every reply code, exit code and alarm, and none
// for what there is not.
func TestOperatingTables(t *testing.T) {
	codes := constants(t, "../../../protocol/codes.go", func(_ string, spec *ast.ValueSpec) bool {
		kind, ok := spec.Type.(*ast.Ident)
		return ok && kind.Name == "Code"
	})
	codes = slices.DeleteFunc(codes, func(c string) bool { return c == strconv.Itoa(int(protocol.OK)) })
	var rows []string
	for _, row := range operatingTable(t, "Error codes") {
		rows = append(rows, strings.Split(row, ", ")...)
	}
	holdTable(t, "reply codes", rows, append(codes, "busy"))

	exits := constants(t, "../../../cmd/muster/program/program.go", func(name string, _ *ast.ValueSpec) bool { return strings.HasPrefix(name, "Exit") })
	holdTable(t, "exit codes", operatingTable(t, "Exit codes"), exits)

	rules, err := os.ReadFile("../../../deploy/prometheus/rules.yml")
	if err != nil {
		t.Fatal(err)
	}
	var alarms []string
	for _, m := range regexp.MustCompile(`(?m)^\s*- alert: (\S+)$`).FindAllStringSubmatch(string(rules), -1) {
		alarms = append(alarms, "`"+m[1]+"`")
	}
	holdTable(t, "alarms", operatingTable(t, "Prometheus alerts"), alarms)
	if len(codes) < 20 || len(exits) < 5 || len(alarms) < 10 {
		t.Errorf("%d codes, %d exit codes, %d alerts were found", len(codes), len(exits), len(alarms))
	}
}

// startFault brings about that a server does not start on a data directory that
// one has served, and says with which settings.
type startFault func(t *testing.T, w *world, data string) []string

func overwrite(name, text string) startFault {
	return func(t *testing.T, _ *world, data string) []string {
		if err := os.WriteFile(filepath.Join(data, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return nil
	}
}

func settings(args ...string) startFault {
	return func(*testing.T, *world, string) []string { return args }
}

// cut leaves nothing but the beginning of the journal.
func cut(t *testing.T, _ *world, data string) []string {
	files, err := filepath.Glob(filepath.Join(data, "journal", "*.log"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no journal: %v", err)
	}
	if err := os.Truncate(files[0], 700); err != nil {
		t.Fatal(err)
	}
	return nil
}

func taken(setting string) startFault {
	return func(t *testing.T, _ *world, _ string) []string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return []string{setting, l.Addr().String()}
	}
}

// startFaults are what can keep a server from starting, by what its error says.
var startFaults = map[string][]struct {
	bring startFault
	code  int
}{
	"expected": {{settings("--listen", "nowhere", "--loops", "0"), program.ExitSettings}},
	"config file": {{func(t *testing.T, _ *world, data string) []string {
		overwrite("c.yaml", "lisen: :1")(t, nil, data)
		return []string{"--config", filepath.Join(data, "c.yaml")}
	}, program.ExitSettings}},
	"no such file; the vendor ships it as NAME.pub": {{settings("--vendor-key", "nowhere.pub"), program.ExitSettings}},
	"the data directory is in use by another muster process": {{func(t *testing.T, w *world, _ string) []string {
		w.start()
		return nil
	}, program.ExitLocked}},
	"address already in use":                  {{taken("--listen"), program.ExitFailed}, {taken("--admin"), program.ExitFailed}},
	"expected a port from 1 to 65535":         {{settings("--listen", "127.0.0.1:65536"), program.ExitSettings}, {settings("--admin", "127.0.0.1:nowhere"), program.ExitSettings}},
	"this machine does not have that address": {{settings("--listen", "203.0.113.1:4808"), program.ExitFailed}, {settings("--admin", "203.0.113.1:4808"), program.ExitFailed}}, // RFC 5737
	"name a directory with --data": {{func(t *testing.T, _ *world, _ string) []string {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return []string{"--data", file}
	}, program.ExitFailed}},
	"its journal is missing": {{func(t *testing.T, _ *world, data string) []string {
		if err := os.RemoveAll(filepath.Join(data, "journal")); err != nil {
			t.Fatal(err)
		}
		return nil
	}, program.ExitFailed}},
	"it is not a muster data directory": {{func(t *testing.T, _ *world, _ string) []string {
		dir := t.TempDir()
		overwrite("thesis.txt", "")(t, nil, dir)
		return []string{"--data", dir}
	}, program.ExitFailed}},
	"the upgrade's backup failed": {{func(t *testing.T, w *world, data string) []string {
		overwrite("FORMAT", "muster data directory, format 8\n")(t, w, data)
		return []string{"--disk-floor", "1000000000000000000"}
	}, program.ExitFailed}},
	"start the version that wrote it":          {{overwrite("FORMAT", "muster data directory, format 99\n"), program.ExitFailed}},
	"and not which node it is":                 {{overwrite("FORMAT", "muster data directory, format 7\n"), program.ExitFailed}},
	"journal damaged":                          {{cut, program.ExitFailed}},
	"restore the data directory from a backup": {{overwrite("manifest", "nothing"), program.ExitFailed}},
	"damaged":                                {{overwrite("manifest", "nothing"), program.ExitFailed}},
	"restore it from a backup":               {{overwrite("identity.json", "{"), program.ExitFailed}},
	"remove the file to make new ones":       {{overwrite("ticket-keys.json", "{"), program.ExitFailed}},
	"files in PEM form that belong together": {{settings("--admin-cert", "none.crt", "--admin-key", "none.key"), program.ExitFailed}},
	"is encrypted with a passphrase": {{func(t *testing.T, _ *world, data string) []string {
		overwrite("own.crt", "")(t, nil, data)
		overwrite("own.key", "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n")(t, nil, data)
		return []string{"--admin-tls", "--admin-cert", filepath.Join(data, "own.crt"), "--admin-key", filepath.Join(data, "own.key")}
	}, program.ExitFailed}},
	"profile": {{settings("--profile", "/dev/null/profile"), program.ExitFailed}},
}

// writtenIn are errors that a test can't well bring about: they stand in the source.
var writtenIn = map[string]string{
	"other users of this machine can read it":      "storage/datadir.go", // of another user, in whose place root can always change it
	"it was written by a newer muster":             "storage/store.go",
	"what is in memory could not be written":       "storage/badger.go",
	"unknown format version":                       "storage/journal/open.go",
	"use the muster version that wrote it":         "storage/manifest.go",
	"a write was lost":                             "storage/store.go",
	"a restore into":                               "storage/nested.go",
	"a restore is not finished":                    "internal/inplace/inplace.go",
	"is cut short":                                 "storage/store.go",
	"of its manifest":                              "storage/store.go",
	"of the manifest are there":                    "storage/store.go",
	"hardware binding needs":                       "storage/binding.go",
	"bound to the machine's TPM":                   "storage/binding.go",
	"no room for the next journal segment":         "storage/journal/open.go",
	"the limit of open files is too low":           "server/openfiles.go",
	"this data directory wakes on another machine": "server/server.go",
	"or newer on all nodes":                        "server/replica/levels.go", // see TestNoStartBesideAnOlderLeader
	"is a copy of its data directory":              "server/replica/copies.go", // see TestOnlyMembersTakePart
}

// Every row of what keeps a server from starting is what a server says that does not
// start, and every error of a start has a row.
func TestStartFaultsAreDocumented(t *testing.T) {
	proof.Long(t)
	var pieces []string
	for _, row := range operatingTable(t, "The server does not start") {
		for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row, -1) {
			pieces = append(pieces, m[1])
		}
	}
	system := []string{syscall.EACCES.Error(), syscall.ENOSPC.Error(), syscall.EROFS.Error(), syscall.EMFILE.Error()}
	for _, piece := range pieces {
		if file := writtenIn[piece]; file != "" {
			if text, err := os.ReadFile("../../../" + file); err != nil || !bytes.Contains(text, []byte(piece)) {
				t.Errorf("%q does not stand in %s, %v", piece, file, err)
			}
		} else if startFaults[piece] == nil && !slices.Contains(system, piece) {
			t.Errorf("nothing says %q", piece)
		}
		for _, fault := range startFaults[piece] {
			t.Run(piece, func(t *testing.T) {
				w := newWorld(t)
				w.stop()
				args := append([]string{"serve", "--data", w.config.Data, "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--log-level", "error"}, fault.bring(t, w, w.config.Data)...)
				ctx, cancel := context.WithCancel(t.Context())
				var out starting
				out.started = cancel
				var errs bytes.Buffer
				if code := program.Run(ctx, args, &out, &errs); code != fault.code || !strings.Contains(errs.String(), piece) {
					t.Errorf("exit code %d, want %d with %q: %s", code, fault.code, piece, errs.String())
				}
				_, topic, _ := strings.Cut(errs.String(), "\"muster help ")
				topic, _, _ = strings.Cut(topic, "\"")
				var section bytes.Buffer
				if code := program.Run(ctx, append([]string{"help"}, strings.Fields(topic)...), &section, &errs); code != program.ExitOK || !strings.Contains(section.String(), piece) {
					t.Errorf("muster help %s: exit code %d, and nothing of %q", topic, code, piece)
				}
			})
		}
	}
	for _, list := range [][]string{mapKeys(startFaults), mapKeys(writtenIn)} {
		for _, piece := range list {
			if !slices.Contains(pieces, piece) {
				t.Errorf("%q has no row", piece)
			}
		}
	}
	for _, path := range []string{"storage/datadir.go", "storage/format.go", "storage/identity.go", "storage/binding.go", "storage/store.go", "storage/badger.go", "storage/manifest.go", "server/server.go", "server/adminserver/server.go", "server/config.go", "cmd/muster/program/serve.go"} {
		for _, text := range errorTexts(t, "../../../"+path) {
			// An error that wraps another one leaves the remedy to that.
			if !strings.Contains(text, "%w") && !slices.ContainsFunc(pieces, func(p string) bool { return strings.Contains(text, p) }) {
				t.Errorf("%s: %q has no row", path, text)
			}
		}
	}
}

// starting stops a server that starts all the same.
type starting struct{ started func() }

func (s *starting) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("ready\n")) {
		s.started()
	}
	return len(p), nil
}

func mapKeys[V any](m map[string]V) (keys []string) {
	for k := range m {
		keys = append(keys, k)
	}
	return keys
}

// errorTexts are the texts of errors that a file makes.
func errorTexts(t *testing.T, path string) (texts []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) == 0 {
			return true
		}
		fun, ok := call.Fun.(*ast.SelectorExpr)
		text, lit := call.Args[0].(*ast.BasicLit)
		if !ok || !lit || fun.Sel.Name != "Errorf" && fun.Sel.Name != "New" {
			return true
		}
		if s, err := strconv.Unquote(text.Value); err == nil {
			texts = append(texts, s)
		}
		return true
	})
	return texts
}
