//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// call is what the bundle asks for.
type call struct {
	ID           int
	Name         string
	Text         string // to print or to store; of a request: its body in hexadecimal
	Path         string // of a file, or a URL
	Type         string // of a request's body
	Milliseconds float64
}

// do does a call that has an answer.
func (h *host) do(ctx context.Context, c call) (any, error) {
	switch c.Name {
	case "line":
		if !h.input.Scan() {
			return nil, h.input.Err()
		}
		return h.input.Text(), nil
	case "sleep":
		select {
		case <-time.After(time.Duration(c.Milliseconds * float64(time.Millisecond))):
		case <-ctx.Done():
		}
		return nil, nil
	case "post":
		return post(ctx, c)
	case "read":
		text, err := os.ReadFile(c.Path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
		return string(text), err
	case "write":
		return nil, replace(c.Path, c.Text)
	}
	return nil, fmt.Errorf("the host has no call %q", c.Name)
}

func post(ctx context.Context, c call) (any, error) {
	body, err := hex.DecodeString(c.Text)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", c.Type)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	kind := response.Header.Get("Content-Type")
	return map[string]any{"status": response.StatusCode, "type": kind, "body": hex.EncodeToString(body)}, err
}

// replace writes a file as a whole, or leaves it as it is.
func replace(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	draft := path + ".draft"
	defer os.Remove(draft)
	if err := os.WriteFile(draft, []byte(text), 0o600); err != nil {
		return err
	}
	return os.Rename(draft, path)
}
