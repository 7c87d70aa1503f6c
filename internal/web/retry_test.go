package web

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// retryBed is a transport to a handler, which may refuse each try.
type retryBed struct {
	refuse  func(try int) error
	bodies  []string
	times   []time.Time
	notices strings.Builder
}

func (b *retryBed) RoundTrip(r *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(r.Body)
	b.bodies, b.times = append(b.bodies, string(body)), append(b.times, time.Now())
	w, err := httptest.NewRecorder(), b.refuse(len(b.bodies))
	if p, ok := errors.AsType[*Problem](err); ok {
		p.Write(w)
		err = nil
	}
	if err != nil {
		return nil, err
	}
	return w.Result(), nil
}

// post returns the status and the body of the answer, or the error.
func (b *retryBed) post(ctx context.Context) string {
	r, _ := http.NewRequestWithContext(ctx, "POST", "http://localhost/", strings.NewReader("a table"))
	answer, err := RetryBusy(&http.Client{Transport: b}, r, &b.notices)
	if err != nil {
		return err.Error()
	}
	body, _ := io.ReadAll(answer.Body)
	return answer.Status + string(body)
}

func alwaysBusy(int) error { return busy("uploads", true) }

func TestBusyRequestIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &retryBed{refuse: func(try int) error {
			if try == 10 {
				return nil
			}
			return alwaysBusy(try)
		}}
		if got := b.post(t.Context()); got != "200 OK" || b.bodies[9] != "a table" {
			t.Errorf("got %q after the bodies %q, want 200 OK for the whole body", got, b.bodies)
		}
		want := "the server is busy with uploads of yours; waiting for up to 5 minutes, Ctrl-C cancels\n"
		if got := b.notices.String(); got != want {
			t.Errorf("got the notices %q, want %q", got, want)
		}
		pauses := map[time.Duration]bool{}
		for i, at := range b.times[1:] {
			pause := at.Sub(b.times[i])
			pauses[pause] = true
			if pause < 2*time.Second || pause > 4*time.Second {
				t.Errorf("a pause of %v in simulated time, want one to two times Retry-After", pause)
			}
		}
		if len(pauses) == 1 {
			t.Error("the pauses have no jitter")
		}
	})
}

func TestWaitForBusyServerEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wantRefusal := func(ctx context.Context, name string, triesMin, triesMax int) {
			b := &retryBed{refuse: alwaysBusy}
			got := b.post(ctx)
			if tries := len(b.bodies); !strings.Contains(got, "is busy") || tries < triesMin || tries > triesMax {
				t.Errorf("%s: got %q after %d tries, want busy after %d to %d", name, got, tries, triesMin, triesMax)
			}
		}
		wantRefusal(t.Context(), "the limit", 75, 151)
		ctx, cancel := context.WithTimeout(t.Context(), costlyWait+5*time.Second)
		defer cancel()
		wantRefusal(ctx, "a deadline", 2, 3)
		ctx, cancel = context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		wantRefusal(ctx, "Ctrl-C", 1, 1)
	})
}

func TestOtherFailuresAreNotRepeated(t *testing.T) {
	for _, failure := range []error{
		io.ErrUnexpectedEOF,
		Refuse(http.StatusServiceUnavailable, "canceled", "look whether it took effect"),
		Refuse(http.StatusServiceUnavailable, "no-leader", "the connection to the leader broke"),
		RefuseFor(1<<40, http.StatusServiceUnavailable, kindBusy, "come back in many years"),
	} {
		synctest.Test(t, func(t *testing.T) {
			b := &retryBed{refuse: func(int) error { return failure }}
			if got := b.post(t.Context()); !strings.Contains(got, failure.Error()) || len(b.bodies) != 1 {
				t.Errorf("got %q after %d tries, want %q after one", got, len(b.bodies), failure)
			}
		})
	}
}
