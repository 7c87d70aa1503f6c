package input

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"muster/internal/testing/proof"
)

// atPrompt is an output that acts when the prompt appears.
type atPrompt func()

func (act atPrompt) Write(p []byte) (int, error) {
	if string(p) == "password: " {
		act()
	}
	return len(p), nil
}

func TestAskSecretAtATerminal(t *testing.T) {
	const terminate = "" // no key, but a signal
	for keys, want := range map[string]string{
		"grün\r": "grün", "grüü\x7fn\r": "grün", "x\x15a b c \x17d\r": "a b d", "\x7fac\x1b[Db\r": "abc",
		"half\x03": "", "\x04": "", terminate: "",
	} {
		keyboard, terminal := proof.Terminal(t)
		before, _ := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
		got, err := AskSecret(terminal, atPrompt(func() {
			if fmt.Fprint(keyboard, keys); keys == terminate {
				_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
			}
		}), "password: ")
		if got != want || errors.Is(err, ErrInterrupted) != (want == "") {
			t.Errorf("%q: %q, %v", keys, got, err)
		}
		if after, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS); err != nil || *after != *before {
			t.Errorf("%q: the terminal is %+v, %v, and was %+v", keys, after, err, before)
		}
	}
}

func TestTwoPastedSecrets(t *testing.T) {
	keyboard, terminal := proof.Terminal(t)
	fmt.Fprint(keyboard, "first\nsecond\n")
	for _, want := range []string{"first", "second"} {
		if got, err := AskSecret(terminal, io.Discard, ""); got != want || err != nil {
			t.Fatalf("got %q, %v; want %q", got, err, want)
		}
	}
}

// Ctrl-C ends the wait for a line or a file at a terminal, also in a program that catches the signal.
func TestInterruptAtATerminal(t *testing.T) {
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, os.Interrupt) // for good: a signal may still be on its way when the test ends
	for name, read := range map[string]func(*os.File) error{
		"line": func(f *os.File) error { _, err := SecretLine(f); return err },
		"file": func(f *os.File) error { _, err := FileOrStdin("-", f, 100); return err },
	} {
		_, terminal := proof.Terminal(t)
		ended := make(chan error, 1)
		go func() { ended <- read(terminal) }()
		proof.Until(t, "the wait for a "+name+" ends", func() bool {
			_ = syscall.Kill(os.Getpid(), syscall.SIGINT)
			<-caught
			return len(ended) > 0
		})
		if err := <-ended; !errors.Is(err, ErrInterrupted) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
