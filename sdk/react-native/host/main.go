//go:build linux

// Command host is the native side of a React Native app, for tests. It runs a bundle in the shell of Hermes or
// JavaScriptCore, which have no network, files or timers, and provides these.
//
//	host ENGINE BUNDLE    ENGINE is the path of hermes or jsc
//
// The bundle prints each call as a line of JSON behind a mark. The host answers with a line of JavaScript, which the
// shell evaluates. app/native.js is the other end.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"unicode/utf16"

	"muster/internal/machine"
)

const mark = "@host "

// jscLoop makes jsc evaluate lines as Hermes does by itself.
const jscLoop = `for (var line; (line = readline()); drainMicrotasks()) (0, eval)(line);`

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: host ENGINE BUNDLE")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "host:", err)
		os.Exit(1)
	}
}

func run(engine, bundle string) error {
	shell, load, err := shellOf(engine, bundle)
	if err != nil {
		return err
	}
	shell.Stderr = os.Stderr
	in, err := shell.StdinPipe()
	if err != nil {
		return err
	}
	out, err := shell.StdoutPipe()
	if err != nil {
		return err
	}
	if err := shell.Start(); err != nil {
		return err
	}
	defer shell.Wait()
	defer in.Close()
	h := &host{shell: in, input: bufio.NewScanner(os.Stdin)}
	begin := map[string]any{"boot": machine.BootClock().Milliseconds(), "random": random(1024)}
	go h.evaluate("globalThis.launch = " + literal(begin) + "; " + load)
	return h.serve(out)
}

// shellOf returns the command of an engine, and the script that loads the bundle in it.
func shellOf(engine, bundle string) (*exec.Cmd, string, error) {
	if filepath.Base(engine) == "jsc" {
		return exec.Command(engine, "-e", jscLoop), "load(" + literal(bundle) + ")", nil
	}
	source, err := os.ReadFile(bundle)
	return exec.Command(engine, "-w"), "(0, eval)(" + literal(string(source)) + ")", err
}

type host struct {
	input   *bufio.Scanner
	cancels sync.Map // of the calls under way, by id

	mu    sync.Mutex
	shell io.Writer
}

// serve does what the bundle asks for, until it asks to end.
func (h *host) serve(out io.Reader) error {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		_, text, found := strings.Cut(lines.Text(), mark)
		if !found {
			continue // a prompt of the shell, or the value of a line
		}
		var c call
		if err := json.Unmarshal([]byte(text), &c); err != nil {
			return err
		}
		switch c.Name {
		case "exit":
			return nil
		case "crash":
			return fmt.Errorf("the bundle has thrown: %s", c.Text)
		case "print":
			fmt.Println(c.Text)
		case "cancel":
			h.cancel(c.ID)
		default:
			ctx, cancel := context.WithCancel(context.Background())
			h.cancels.Store(c.ID, cancel)
			go h.answer(ctx, c)
		}
	}
	return fmt.Errorf("the engine has ended: %v", lines.Err())
}

func (h *host) cancel(id int) {
	if cancel, ok := h.cancels.LoadAndDelete(id); ok {
		cancel.(context.CancelFunc)()
	}
}

// answer also brings random bytes, since the bundle can't wait for them.
func (h *host) answer(ctx context.Context, c call) {
	defer h.cancel(c.ID)
	value, err := h.do(ctx, c)
	if ctx.Err() != nil {
		return
	}
	answer := map[string]any{"id": c.ID, "value": value, "random": random(128)}
	if err != nil {
		answer["error"] = err.Error()
	}
	h.evaluate("receive(" + literal(answer) + ")")
}

func (h *host) evaluate(script string) {
	const guarded = "try { void function () { %s }() } catch (e) { print(%q + " +
		"JSON.stringify({name: 'crash', text: e + ' ' + e.stack})) }\n"
	h.mu.Lock()
	defer h.mu.Unlock()
	fmt.Fprintf(h.shell, guarded, script, mark)
}

// literal is a value in JavaScript. It is ASCII, since jsc reads each byte as a character.
func literal(value any) string {
	text, _ := json.Marshal(value)
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(string(text))) {
		if unit < 0x80 {
			b.WriteByte(byte(unit))
		} else {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}

func random(size int) string {
	bytes := make([]byte, size)
	rand.Read(bytes)
	return hex.EncodeToString(bytes)
}
