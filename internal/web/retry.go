package web

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// retryMax is the time after which a busy server gets no further try.
const retryMax = 5 * time.Minute

// RetryBusy is [http.Client.Do] for a request to one of our APIs. It repeats the request while the server answers
// "busy", since that refusal precedes any change. It repeats nothing else: after a broken connection or another 503,
// the request may have taken effect.
//
// It returns the last refusal when the time is up or the context ends. It writes the reason for the wait to notices,
// once. A request with a body needs GetBody.
func RetryBusy(client *http.Client, r *http.Request, notices io.Writer) (*http.Response, error) {
	deadline := retryDeadline(r.Context())
	for {
		answer, err := client.Do(r)
		if err != nil {
			return nil, err
		}
		reason, pause := readBusy(answer), retryPause(answer.Header)
		if reason == "" || pause > time.Until(deadline) {
			return answer, nil
		}
		_, _ = io.WriteString(notices, reason+"; waiting for up to 5 minutes, Ctrl-C cancels\n")
		notices = io.Discard
		select {
		case <-r.Context().Done():
			return answer, nil
		case <-time.After(pause):
		}
		if r, err = rewound(r); err != nil {
			return nil, err
		}
	}
}

// retryDeadline leaves the last try enough time to wait in [Reserve].
func retryDeadline(ctx context.Context) time.Time {
	limit := retryMax
	if end, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(end)-costlyWait)
	}
	return time.Now().Add(limit)
}

// readBusy returns the reason of a refusal as busy, or "" for another answer. The body can still be read afterwards.
func readBusy(answer *http.Response) (reason string) {
	if answer.StatusCode != http.StatusServiceUnavailable {
		return ""
	}
	body, _ := io.ReadAll(io.LimitReader(answer.Body, 64<<10)) // a partial body does not parse
	answer.Body.Close()
	answer.Body = io.NopCloser(bytes.NewReader(body))
	var p Problem
	if json.Unmarshal(body, &p) != nil || p.Type != ProblemPrefix+kindBusy {
		return ""
	}
	reason, _, _ = strings.Cut(p.Detail, ";")
	return reason
}

// retryPause is one to two times Retry-After, so that callers who were refused together return at different times.
func retryPause(h http.Header) time.Duration {
	seconds, _ := strconv.ParseUint(h.Get("Retry-After"), 10, 16) // 0 if it is missing, and the maximum if it is larger
	pause := time.Duration(max(seconds, 1)) * time.Second
	return pause + rand.N(pause)
}

// rewound copies a request for another try. The transport may still be reading the body of the original.
func rewound(r *http.Request) (again *http.Request, err error) {
	again = r.Clone(r.Context())
	if r.GetBody != nil {
		again.Body, err = r.GetBody()
	}
	return again, err
}
