package input

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/term"
)

// ErrInterrupted means that a person or a signal ended the wait for input.
var ErrInterrupted = errors.New("interrupted")

// IsTerminal says whether an input or output is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// AskSecret asks for a secret at a terminal, which does not show it. Of another input it reads the [SecretLine].
// Ctrl-C, Ctrl-D and a signal give [ErrInterrupted]. The terminal is always left as it was.
func AskSecret(in io.Reader, out io.Writer, prompt string) (secret string, err error) {
	if !IsTerminal(in) {
		return SecretLine(in)
	}
	signalled, stop := stopSignals()
	defer stop()
	fd := int(in.(*os.File).Fd())
	before, err := term.MakeRaw(fd) // term.ReadPassword can't be ended, and reads on after Ctrl-D
	if err != nil {
		return "", err
	}
	fmt.Fprint(out, prompt)
	secret, err = await(signalled, func() (string, error) { return typedLine(in) })
	err = errors.Join(err, term.Restore(fd, before))
	fmt.Fprintln(out)
	return secret, err
}

// typedLine reads keys up to Enter. Package term reports Ctrl-C and Ctrl-D as the end of the input.
func typedLine(in io.Reader) (string, error) {
	line, err := term.NewTerminal(keyboard{in, io.Discard}, "").ReadPassword("")
	if errors.Is(err, io.EOF) {
		return "", ErrInterrupted
	}
	return line, err
}

type keyboard struct {
	keys io.Reader
	io.Writer
}

// Read reads one byte, so that a second pasted line stays in the terminal for the next question.
func (k keyboard) Read(p []byte) (int, error) { return k.keys.Read(p[:1]) }

// Interruptible returns a reader whose wait ends with [ErrInterrupted] at Ctrl-C, if r is a terminal. A program that
// catches the signal would otherwise wait on. After that error, read no more from r.
func Interruptible(r io.Reader) io.Reader {
	if IsTerminal(r) {
		return interruptible{r}
	}
	return r
}

type interruptible struct{ terminal io.Reader }

// Read implements [io.Reader].
func (r interruptible) Read(p []byte) (int, error) {
	signalled, stop := stopSignals()
	defer stop()
	own := make([]byte, len(p)) // an abandoned read must not write into p
	n, err := await(signalled, func() (int, error) { return r.terminal.Read(own) })
	return copy(p, own[:n]), err
}

func stopSignals() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
}

// await returns the result of read, or abandons it when ctx ends.
func await[T any](ctx context.Context, read func() (T, error)) (none T, _ error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := read()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		return none, ErrInterrupted
	}
}
