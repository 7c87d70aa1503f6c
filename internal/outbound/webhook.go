package outbound

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Headers of a webhook, frozen.
const (
	HeaderID        = "Muster-Message"   // the same at every try of one message
	HeaderTimestamp = "Muster-Timestamp" // unix seconds of this try
	// HeaderSignature is "v1=" and, in hexadecimal, HMAC-SHA256 under the secret
	// over the timestamp as it is in its header, a full stop, and the body.
	HeaderSignature = "Muster-Signature"
)

// Webhook is where messages are posted as JSON.
type Webhook struct {
	// The http or https address that gets the messages; required for a new webhook. Answers hide its path.
	URL   string `json:"url" api:"optional"`
	Trust Trust  `json:"trust" api:"optional"` // which TLS certificate of the other side is accepted
	// At least 16 characters that sign the messages; required for a new webhook. It is written into no log and no
	// answer.
	Secret string `json:"secret,omitempty"`
}

// hidden replaces the path of an address: many receivers know who sends by
// a token in it.
const hidden = "…"

// Shown is the address without what may be a secret in it.
func (w *Webhook) Shown() string {
	u, err := url.Parse(w.URL)
	if err != nil || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment == "" {
		return w.URL
	}
	return u.Scheme + "://" + u.Host + "/" + hidden
}

// secretMin keeps a secret from being guessed from a message, bytes.
const secretMin = 16

// Check completes what may be left out and says what is wrong, as a [Fault].
func (w *Webhook) Check() error {
	u, err := url.Parse(w.URL)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || unprintable(w.URL) {
		return NewFault("url", "expected an address such as https://hooks.example.com/muster, at most %d bytes", textMax)
	}
	if strings.Contains(w.URL, hidden) {
		return NewFault("url", "this is the address as it is shown; give the whole one")
	}
	if u.User != nil {
		return NewFault("url", "a name and password in the address would be shown to everyone who sees it; the signature says who sends")
	}
	if len(w.Secret) < secretMin || unprintable(w.Secret) {
		return NewFault("secret", "expected %d to %d printable characters", secretMin, textMax)
	}
	return w.Trust.Check()
}

// Sign is the signature of a body at a time.
func Sign(secret, timestamp string, body []byte) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(timestamp + "."))
	mac.Write(body)
	return "v1=" + hex.EncodeToString(mac.Sum(nil))
}

// Send posts an event as JSON, under an id that is the same at every try; any answer of 200 to 299 is success. Redirects
// are not followed: the signed event is meant for one address. The error has nothing
// of the answer's body, because its readers may not be allowed to see it.
func (w *Webhook) Send(ctx context.Context, id string, event any, now time.Time, reach Reach) error {
	body, err := json.Marshal(event)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, w.URL, bytes.NewReader(body))
	if err != nil {
		return err
	}
	timestamp := strconv.FormatInt(now.Unix(), 10)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "muster")
	r.Header.Set(HeaderID, id)
	r.Header.Set(HeaderTimestamp, timestamp)
	r.Header.Set(HeaderSignature, Sign(w.Secret, timestamp, body))
	client, err := Client(r.URL, &w.Trust, reach)
	if err != nil {
		return fmt.Errorf("webhook: %w", err)
	}
	defer client.CloseIdleConnections()
	answer, err := client.Do(r)
	if err != nil {
		if outer := (*url.Error)(nil); errors.As(err, &outer) {
			err = outer.Err // without the address: some hold a key
		}
		return fmt.Errorf("webhook %s: %w", r.URL.Host, err)
	}
	defer answer.Body.Close()
	if answer.StatusCode/100 == 2 {
		return nil
	}
	pause := pauseOf(answer.Header.Get("Retry-After"), now)
	return &webhookRefusal{r.URL.Host, answer.StatusCode, Unexpected(answer), pause}
}

// webhookRefusal is an answer other than success.
type webhookRefusal struct {
	host   string
	status int
	answer string        // in words
	pause  time.Duration // before the next try, by Retry-After
}

// Error implements error.
func (r *webhookRefusal) Error() string {
	return fmt.Sprintf("webhook %s: it answered %s", r.host, r.answer)
}

// PauseAfter is the pause that a webhook asked for when it refused a message, 0 for none.
func PauseAfter(err error) time.Duration {
	if refused := (*webhookRefusal)(nil); errors.As(err, &refused) {
		return refused.pause
	}
	return 0
}

// pauseOf reads Retry-After: seconds, or a date (RFC 9110, section 10.2.3). It returns at most giveUp.
func pauseOf(text string, now time.Time) time.Duration {
	seconds, err := strconv.ParseUint(text, 10, 32)
	pause := time.Duration(seconds) * time.Second
	if err != nil {
		date, err := http.ParseTime(text)
		if err != nil {
			return 0
		}
		pause = date.Sub(now)
	}
	return min(max(pause, 0), giveUp)
}
