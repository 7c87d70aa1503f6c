package e2e

import (
	"bufio"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"muster/internal/freeport"
)

// TestTutorials does what the tutorials say, line by line, and compares what is printed
// with what stands there; numbers, ids and dates may differ.
func TestTutorials(t *testing.T) {
	for _, journey := range [][]string{{"vendor.md"}, {"activation.md"}, {"operator.md"}, {"individuals.md"}, {"add-ons.md"}} {
		t.Run(journey[0], func(t *testing.T) {
			t.Parallel()
			r := newReader(t)
			for _, name := range journey {
				text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "start", name))
				if err != nil {
					t.Fatal(err)
				}
				r.follow(name, string(text))
			}
		})
	}
}

// reader is somebody who follows a tutorial in an empty directory.
type reader struct {
	t              *testing.T
	dir            string
	path           string // PATH, with the programs on it
	devices, admin string // free ports, in the place of those in the text
	customers      string
	uuid           string // of the server, once it runs
	servers        []*exec.Cmd
}

func newReader(t *testing.T) *reader {
	r := &reader{t: t, dir: t.TempDir(), devices: freeport.Must(t), admin: freeport.Must(t)}
	r.customers = freeport.Must(t)
	bin := programs(t)
	r.path = bin + string(os.PathListSeparator) + os.Getenv("PATH")
	t.Cleanup(r.stop)
	return r
}

// programs builds everything that a tutorial calls.
var programs = func() func(*testing.T) string {
	var once sync.Once
	var dir string
	return func(t *testing.T) string {
		once.Do(func() {
			dir = filepath.Dir(built(t))
			build := exec.Command("go", "build", "-o", dir+"/", "muster/cmd/muster-vendor", "muster/examples/desktop",
				"muster/examples/solver")
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("go build: %v\n%s", err, out)
			}
		})
		return dir
	}
}()

var savedFile = regexp.MustCompile("(?s)Save this as `(\\S+)`:\n\n```\\w+\n(.*?)```")

// follow types every command of a text, and reads what is printed.
func (r *reader) follow(name, text string) {
	if len(consoles(text)) == 0 {
		r.t.Errorf("%s has no command", name)
	}
	for _, file := range savedFile.FindAllStringSubmatch(text, -1) {
		if err := os.WriteFile(filepath.Join(r.dir, file[1]), []byte(file[2]), 0o600); err != nil {
			r.t.Fatal(err)
		}
	}
	if before, after, stops := strings.Cut(text, "Stop the server with Ctrl-C."); stops {
		r.follow(name, before)
		r.stop()
		text = after
	}
	for _, block := range consoles(text) {
		block = strings.ReplaceAll(block, "\\\n", "") // a command that goes on in the next line
		for _, step := range strings.Split("\n"+block, "\n$ ")[1:] {
			command, want, _ := strings.Cut(step, "\n")
			if question, rest, asks := strings.Cut(want, "\nTrust this vendor and continue? [y/N] y"); asks {
				command, want = r.trusting(command, question), rest
			}
			if strings.Contains(want, "/c/") { // a refusal, with the buyer's page
				command += " || true"
			}
			got := r.run(command)
			if want != "" && alike(got) != alike(want) {
				r.t.Errorf("%s: $ %s\nprints\n%s\nand not\n%s", name, command, got, want)
			}
		}
	}
}

// trusting adds the flag that answers a command's question: a test has no terminal.
func (r *reader) trusting(command, question string) string {
	said := r.run(command + " 2>&1 || true")
	_, fingerprint, _ := strings.Cut(said, "--trust ")
	if !strings.Contains(alike(said), alike(question)) {
		r.t.Errorf("$ %s\nprints\n%s\nand does not ask\n%s", command, said, question)
	}
	return command + " --trust " + strings.TrimSpace(fingerprint)
}

// consoles are the blocks of a text in no language.
func consoles(text string) (blocks []string) {
	open, block := "", ""
	for line := range strings.Lines(text) {
		switch bare := strings.TrimSpace(line); {
		case !strings.HasPrefix(line, "```"):
			block += line
		case open != "": // it ends
			if open == "```" {
				blocks = append(blocks, block)
			}
			open = ""
		default:
			open, block = bare, ""
		}
	}
	return blocks
}

var (
	uuidText    = regexp.MustCompile(`[0-9A-F]{8}(-[0-9A-F]{4}){3}-[0-9A-F]{12}`)
	versionText = regexp.MustCompile(`(?m)^muster \S+$`)
	dayText     = regexp.MustCompile(`\b\d+ [A-Z][a-z]{2} \d{4}\b`)
	variesText  = regexp.MustCompile(`\b[2-9A-Z]{5}(-[2-9A-Z]{5}){4}\b|\b[a-z2-7]{32}\b|\b[0-9a-f]{16}\b|[0-9]+`)
)

// alike is an output without what differs from run to run.
func alike(text string) string {
	text = versionText.ReplaceAllString(uuidText.ReplaceAllString(text, "UUID"), "muster VERSION")
	text = dayText.ReplaceAllString(text, "DAY")
	return strings.Join(strings.Fields(variesText.ReplaceAllString(text, "#")), " ")
}

var serveCommand = regexp.MustCompile(`^(bin/|\./)?muster serve `)

// run types a command; a server goes on in the background.
func (r *reader) run(command string) string {
	command = strings.NewReplacer(
		"127.0.0.1:48080", r.admin, "127.0.0.1:48091", r.customers, "127.0.0.1:4808", r.devices,
		"127.0.0.1:4880", "127.0.0.1:0").Replace(command)
	// Under "make test DAY=…", date would show the machine's year.
	command = strings.ReplaceAll(command, "$(date +%Y)", time.Now().Format("2006"))
	if r.uuid != "" {
		command = uuidText.ReplaceAllString(command, r.uuid)
	}
	shell := exec.Command("sh", "-c", command)
	shell.Dir, shell.Env = r.dir, append(os.Environ(), "PATH="+r.path, "MUSTER_ADMIN="+r.admin)
	if vendor, found := strings.CutPrefix(command, "muster-vendor serve "); found {
		shell.Args[2] = "muster-vendor serve --listen " + freeport.Must(r.t) + " --customers " + r.customers + " " + vendor
		return r.serve(shell)
	}
	if serveCommand.MatchString(command) {
		return r.serve(shell)
	}
	out, err := shell.CombinedOutput()
	if err != nil {
		r.t.Errorf("$ %s: %v\n%s", command, err, out)
	}
	return string(out)
}

// serve starts the server and reads until it is ready.
func (r *reader) serve(shell *exec.Cmd) string {
	shell.Args[2] = "exec " + shell.Args[2]
	out, err := shell.StdoutPipe()
	if err != nil {
		r.t.Fatal(err)
	}
	if err := shell.Start(); err != nil {
		r.t.Fatal(err)
	}
	r.servers = append(r.servers, shell)
	var said bytes.Buffer
	for lines := bufio.NewScanner(out); lines.Scan(); {
		said.WriteString(lines.Text() + "\n")
		if lines.Text() == "ready" {
			break
		}
	}
	r.uuid = uuidText.FindString(said.String())
	return said.String()
}

// stop presses Ctrl-C for each server.
func (r *reader) stop() {
	for _, server := range r.servers {
		_ = server.Process.Signal(syscall.SIGINT)
		killed := time.AfterFunc(time.Minute, func() { _ = server.Process.Kill() })
		_ = server.Wait()
		killed.Stop()
	}
	r.servers = nil
}
