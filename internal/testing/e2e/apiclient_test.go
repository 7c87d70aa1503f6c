package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"time"

	"muster/internal/testing/proof"
)

// noRedirects is a client that shows redirects instead of following them.
var noRedirects = &http.Client{
	Timeout:       30 * time.Second,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// api makes requests of a server's admin API, for tests.
type api struct{ url, token string }

// call sends JSON, nothing if in is nil, and reads the answer into out unless that
// is nil. path begins below /api/v1/.
func (a api) call(ctx context.Context, method, path string, in, out any) error {
	if in == nil {
		return a.send(ctx, method, path, "", nil, out)
	}
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	return a.send(ctx, method, path, "application/json", body, out)
}

// leaderChanges matches what a request gets from a cluster without a leader, or from a leader that loses its place.
var leaderChanges = regexp.MustCompile("no-leader|starting or stopping|changed its leader")

// led makes a call again while the leader changes, as after a moment in which a busy machine did not run it.
func (a api) led(ctx context.Context, method, path string, in, out any) error {
	var err error
	proof.Eventually(ctx, func() bool {
		err = a.call(ctx, method, path, in, out)
		return err == nil || !leaderChanges.MatchString(err.Error())
	})
	return err
}

func (a api) send(ctx context.Context, method, path, contentType string, body []byte, out any) error {
	r, err := http.NewRequestWithContext(ctx, method, a.url+"/api/v1/"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+a.token)
	if contentType != "" {
		r.Header.Set("Content-Type", contentType)
	}
	answer, err := noRedirects.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	switch {
	case err != nil:
		return err
	case answer.StatusCode/100 != 2:
		return fmt.Errorf("%s %s: %s: %s", method, path, answer.Status, text)
	case out == nil:
		return nil
	}
	return json.Unmarshal(text, out)
}
