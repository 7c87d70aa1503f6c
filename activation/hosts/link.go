package hosts

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"muster/activation/store"
	"muster/internal/outbound"
	"muster/internal/web"
)

// ErrAway means that a host does not answer, does not serve, or refuses its token.
var ErrAway = errors.New("the host can't be used")

// Link is the connection to a host, and what is known of its state. Any goroutine may use it.
type Link struct {
	Host
	// Syncing is held by the one caller that delivers and compares licenses.
	Syncing sync.Mutex

	token   string
	broken  error          // why no request can be made
	clients []*http.Client // for each of the URLs
	first   atomic.Int32   // the one that answered last

	mutex  sync.Mutex
	status Status
}

// NewLink makes a link with a token in clear. It asks nothing yet.
func NewLink(h Host, token string, reach outbound.Reach) *Link {
	l := &Link{Host: h, token: token}
	for _, address := range h.URLs {
		u, err := url.Parse(address)
		var client *http.Client
		if err == nil {
			client, err = outbound.Client(u, &l.Trust, reach)
		}
		l.clients, l.broken = append(l.clients, client), errors.Join(l.broken, err)
	}
	return l
}

// Close ends idle connections.
func (l *Link) Close() {
	for _, client := range l.clients {
		if client != nil {
			client.CloseIdleConnections()
		}
	}
}

// Pool keeps one link for each stored host.
type Pool struct {
	Vault     store.Vault
	Reach     outbound.Reach
	Transport http.RoundTripper // replaces the network in a simulation

	mutex sync.Mutex
	links map[string]*Link
}

// NewLink is [NewLink] over the pool's transport. The pool does not keep it.
func (p *Pool) NewLink(h Host, token string) *Link {
	l := NewLink(h, token, p.Reach)
	if p.Transport != nil {
		l.clients = slices.Repeat([]*http.Client{{Transport: p.Transport}}, len(h.URLs))
	}
	return l
}

// All returns the links of all hosts, by name. A host that was changed gets a new link.
func (p *Pool) All(tx *store.Tx) ([]*Link, error) {
	rows, err := Stored.All(tx, "true ORDER BY name")
	links := make([]*Link, len(rows))
	for i, row := range rows {
		links[i] = p.link(row.V)
	}
	return links, err
}

// Named returns the link of a host, or nil if there is no such host.
func (p *Pool) Named(tx *store.Tx, name string) (*Link, error) {
	row, found, err := Stored.One(tx, "name = ?", name)
	if err != nil || !found {
		return nil, err
	}
	return p.link(row.V), nil
}

func (p *Pool) link(h Host) *Link {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if l := p.links[h.Name]; l != nil {
		if reflect.DeepEqual(l.Host, h) {
			return l
		}
		l.Close()
	}
	token, err := p.Vault.Open(h.Token)
	l := p.NewLink(h, string(token))
	if err != nil {
		l.broken = errors.New("its token is not in backups; add the host again under its name, with a token")
	}
	if p.links == nil {
		p.links = map[string]*Link{}
	}
	p.links[h.Name] = l
	return l
}

// Close ends the idle connections of all links.
func (p *Pool) Close() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for _, l := range p.links {
		l.Close()
	}
}

const (
	// requestTimeout bounds a request to one node.
	requestTimeout = 15 * time.Second
	// probeEvery is how often a node that has not answered yet must show that it runs, and probeTimeout how soon.
	probeEvery   = 500 * time.Millisecond
	probeTimeout = 1500 * time.Millisecond
	// answerMax bounds an answer, in bytes. The license files of a full host are listed in about 40 MiB.
	answerMax = 128 << 20
)

// serverPath is about the node that answers, not about licenses.
const serverPath = "server"

// request is a request of the admin API.
type request struct {
	method string
	path   string // below /api/v1/, escaped
	query  url.Values
	body   any // a string is sent as text, nil not at all, and the rest as JSON
}

func pathOf(parts ...string) string {
	for i := range parts {
		parts[i] = url.PathEscape(parts[i])
	}
	return strings.Join(parts, "/")
}

func (l *Link) get(ctx context.Context, path string, query url.Values, out any) error {
	return l.call(ctx, request{method: http.MethodGet, path: path, query: query}, out)
}

// call asks one node after the other until one of them decides. So a request must be harmless when it is repeated.
func (l *Link) call(ctx context.Context, r request, out any) error {
	if l.broken != nil {
		return fmt.Errorf("%w: %v", ErrAway, l.broken)
	}
	var failures []string
	first := int(l.first.Load())
	for i := range l.URLs {
		node := (first + i) % len(l.URLs)
		ask := l.callWhileAlive
		if i == len(l.URLs)-1 { // no other node is left
			ask = l.callNode
		}
		refusal, err := ask(ctx, node, r, out)
		if err != nil {
			failures = append(failures, l.URLs[node]+": "+err.Error())
			continue
		}
		l.first.Store(int32(node))
		if refusal != nil {
			return refusal
		}
		return nil
	}
	return fmt.Errorf("%w: %s", ErrAway, strings.Join(failures, "; "))
}

var errSilent = errors.New("the node does not answer")

// callWhileAlive is callNode that gives up on a silent node. A machine without power refuses no connection, and neither
// a buyer nor the other deliveries can wait for requestTimeout.
func (l *Link) callWhileAlive(ctx context.Context, node int, r request, out any) (*web.Problem, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(probeEvery):
			}
			if l.isSilent(ctx, node) {
				cancel(errSilent)
			}
		}
	}()
	return l.callNode(ctx, node, r, out)
}

// isSilent takes any answer as a sign of life, and also a refused connection: a node that stops ends its requests first.
func (l *Link) isSilent(ctx context.Context, node int) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	probe, err := http.NewRequestWithContext(ctx, http.MethodGet, l.URLs[node]+"/healthz", nil)
	if err != nil {
		return false
	}
	answer, err := l.clients[node].Do(probe)
	if err != nil {
		return errors.Is(err, context.DeadlineExceeded)
	}
	answer.Body.Close()
	return false
}

// callNode returns an error if the node has not decided the request.
func (l *Link) callNode(ctx context.Context, node int, r request, out any) (refusal *web.Problem, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	sent, err := r.to(ctx, l.URLs[node])
	if err != nil {
		return nil, err
	}
	sent.Header.Set("Authorization", "Bearer "+l.token)
	if r.path != serverPath && r.path != erasuresPath {
		sent.Header.Set(web.LeaderHeader, "true") // a follower may lack the last delivery, or the last uses
	}
	answer, err := web.RetryBusy(l.clients[node], sent, io.Discard)
	if outer := (*url.Error)(nil); errors.As(err, &outer) {
		return nil, outer.Err
	}
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, answerMax))
	switch {
	case err != nil:
		return nil, err
	case answer.Header.Get(web.AsOfHeader) != "":
		return nil, errors.New("the node sees no leader, so its answer may be out of date")
	case answer.StatusCode/100 != 2:
		return refusalOf(answer, body)
	}
	return nil, decode(body, out)
}

// servingServer is the answer to a check. A node that does not serve fails it, so that the next node is asked.
type servingServer struct{ Server }

func decode(body []byte, out any) error {
	if text, isText := out.(*[]byte); isText {
		*text = body
		return nil
	}
	server, isCheck := out.(*servingServer)
	if isCheck {
		*server = servingServer{}
	}
	switch {
	case out != nil && json.Unmarshal(body, out) != nil:
		return errors.New("the answer is not that of a muster server")
	case isCheck && len(server.Limits) == 0:
		return errors.New(server.StateText)
	}
	return nil
}

func (r request) to(ctx context.Context, base string) (*http.Request, error) {
	var body []byte
	contentType := "application/json"
	switch v := r.body.(type) {
	case nil:
	case string:
		body, contentType = []byte(v), "text/plain"
	default:
		var err error
		if body, err = json.Marshal(v); err != nil {
			return nil, err
		}
	}
	sent, err := http.NewRequestWithContext(ctx, r.method, base+"/api/v1/"+r.path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	sent.URL.RawQuery = r.query.Encode()
	if body != nil {
		sent.Header.Set("Content-Type", contentType)
	}
	return sent, nil
}

// refusalOf tells the refusal of one request from a failure of the node.
func refusalOf(answer *http.Response, body []byte) (*web.Problem, error) {
	var p web.Problem
	if json.Unmarshal(body, &p) != nil || !strings.HasPrefix(p.Type, web.ProblemPrefix) {
		return nil, errors.New(outbound.Unexpected(answer))
	}
	switch p.Status {
	case http.StatusUnauthorized, http.StatusForbidden:
		return nil, fmt.Errorf("the token is refused (%s); make one with \"muster token create\" and the scope write",
			p.Detail)
	case http.StatusBadRequest, http.StatusNotFound, http.StatusConflict, http.StatusUnprocessableEntity,
		http.StatusRequestEntityTooLarge:
		return &p, nil
	}
	return nil, errors.New(p.Detail)
}

// refused reports whether an error is the host's refusal with a status.
func refused(err error, status int) bool {
	var p *web.Problem
	return errors.As(err, &p) && p.Status == status
}
