package hosts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"muster/license"
)

// Server is what a host says of itself.
type Server struct {
	UUID      license.UUID `json:"uuid"`
	Binding   string       `json:"binding"`
	Version   string       `json:"version"`
	Started   time.Time    `json:"started"`
	StateText string       `json:"stateText"`
	Addresses struct {
		Addresses []string `json:"addresses"`
		Warnings  []string `json:"warnings"`
	} `json:"addresses"`
	Limits []Limit `json:"limits"` // missing while it does not serve
}

// Limit says how full a table of a host is.
type Limit struct {
	Name    string `json:"name"`
	Title   string `json:"title"`
	Used    int    `json:"used"`
	Max     int    `json:"max"`
	Warning string `json:"warning"` // from 80 % on
}

// Items is the limit that each sale takes from.
func (s *Server) Items() Limit {
	if i := slices.IndexFunc(s.Limits, func(l Limit) bool { return l.Name == "items" }); i >= 0 {
		return s.Limits[i]
	}
	return Limit{}
}

// Room is for how many more items new sales have room. A fiftieth is kept for changes of the licenses that are there.
func (s *Server) Room() int {
	items := s.Items()
	return items.Max - items.Max/50 - items.Used
}

// Full names the tables that are at least 80 % full.
func (s *Server) Full() (warnings []string) {
	for _, l := range s.Limits {
		if l.Warning != "" {
			warnings = append(warnings, fmt.Sprintf("it uses %d %% of its %s", l.Used*100/max(l.Max, 1), l.Title))
		}
	}
	return warnings
}

// Status is what a link knows of its host. Its times are this machine's.
type Status struct {
	Server              // as of the last answer
	Checked   time.Time // zero before the first check
	Err       error     // of the last check, or of a request since
	AwaySince time.Time // while there is an error
}

// Up reports whether the host is known to serve.
func (l *Link) Up() bool {
	s := l.Status()
	return !s.Checked.IsZero() && s.Err == nil
}

// Status returns the link's knowledge.
func (l *Link) Status() Status {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.status
}

// Identify asks which server answers, and whether the token may change it.
func (l *Link) Identify(ctx context.Context) (s Server, err error) {
	if err := l.get(ctx, serverPath, nil, &s); err != nil {
		return s, err
	}
	return s, l.get(ctx, "tokens", nil, nil)
}

// Check asks the host for its state, and keeps that as the status.
func (l *Link) Check(ctx context.Context) error {
	var s servingServer
	err := l.get(ctx, serverPath, nil, &s)
	if err == nil && s.UUID != l.Server {
		err = fmt.Errorf("%w: server %s answers in place of %s; if it replaces that one, add the host again under "+
			"its name", ErrAway, s.UUID, l.Server)
	}
	l.Failed(err)
	if err == nil {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		l.status.Server = s.Server
	}
	return err
}

// Failed notes that the host is away until the next check, or with nil that it is not.
func (l *Link) Failed(err error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	now := time.Now()
	if err != nil && l.status.Err == nil {
		l.status.AwaySince = now
	}
	l.status.Checked, l.status.Err = now, err
}

// took counts new items until the next check does.
func (l *Link) took(items int) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	limits := slices.Clone(l.status.Limits) // earlier statuses share it
	for i := range limits {
		if limits[i].Name == "items" {
			limits[i].Used += items
		}
	}
	l.status.Limits = limits
}

// The pauses between checks.
const (
	checkEvery = 10 * time.Second
	retryFirst = 500 * time.Millisecond
)

// CheckIsDue reports whether it is time for [Link.Check]. A host that has just failed is asked again soon.
func (l *Link) CheckIsDue() bool {
	s, pause := l.Status(), checkEvery
	if s.Err != nil {
		pause = min(retryFirst+s.Checked.Sub(s.AwaySince)/2, checkEvery)
	}
	return s.Checked.IsZero() || time.Since(s.Checked) >= pause
}
