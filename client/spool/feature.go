package spool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"muster/internal/sdkspec/sentences"
)

// featuresMax is how many modules a client holds through children.
const featuresMax = 64

// ErrFeature means that [Spool.Feature] was called wrongly. The error's text says how.
var ErrFeature = errors.New("the feature can't be held")

// Feature holds one module until it is closed. Its methods may be called from any goroutine.
type Feature struct {
	module string
	spool  *Spool       // the child's, or the parent's if its grant has the module
	child  *sharedChild // nil in the second case
	closed atomic.Bool
}

// features are the children of a spool. A child is a start with the parent's options and one module.
type features struct {
	options *StartOptions // nil unless [Start] has opened the spool
	life    context.Context
	end     context.CancelFunc // ends life, and so all starts of children

	count    atomic.Int32 // of children that run or are starting
	mu       sync.Mutex
	byModule map[string]*sharedChild
}

// sharedChild is the child that all open features of one module share.
type sharedChild struct {
	owner     *features
	semaphore chan struct{} // guards app and users; a start holds it while it waits for a seat
	app       *App          // nil while no feature is open
	users     int
}

// Feature takes the seat or the tokens of a module, until the feature or the spool is closed [MOD-2]. It asks with
// the options of [Start], which the given ones change for this call. The end of ctx ends a wait for a seat.
//
//	cfd, err := app.Feature(ctx, "CFD")
//	if err != nil { … }
//	defer cfd.Close()
//
// Features of one module share one seat, which the last of them gives back. A module that the spool's own grant has
// needs no further seat. A spool holds up to 64 other modules.
func (s *Spool) Feature(ctx context.Context, module string, options ...Option) (*Feature, error) {
	switch g := s.Grant(); {
	case s.features.options == nil:
		return nil, featureError(sentences.FeatureNeedsStart, sentences.FeatureNeedsStartRemedy)
	case module == "":
		return nil, featureError(sentences.FeatureUnnamed, sentences.FeatureUnnamedRemedy)
	case s.features.life.Err() != nil:
		return nil, ErrClosed
	case s.Valid() && checkModule(g, module) == nil:
		return &Feature{module: module, spool: s}, nil
	}
	o := *s.features.options
	o.Use.Modules, o.Context, o.Manual, o.AtSignal = []string{module}, ctx, false, false
	for _, option := range options {
		option(&o)
	}
	child := s.features.childFor(module)
	app, err := child.acquire(&o)
	if err != nil {
		return nil, err
	}
	return &Feature{module: module, spool: app.Spool, child: child}, nil
}

func featureError(what, remedy string) error {
	return fmt.Errorf("%w: %s: %s", ErrFeature, what, remedy)
}

// Valid says whether the application may use the module now. It does not contact the server.
func (f *Feature) Valid() bool { return f.Reason() == nil }

// Reason says why the feature is not valid, as [Spool.Reason] does; nil while it is valid.
func (f *Feature) Reason() error {
	if f.closed.Load() || f.spool.closed.Load() {
		return ErrClosed
	}
	if reason := f.spool.Reason(); reason != nil {
		return reason
	}
	return checkModule(f.spool.Grant(), f.module) // a renewal may have brought another item
}

// Add counts usage of the module, as [Spool.Add] does.
func (f *Feature) Add(count uint32) error {
	if f.closed.Load() {
		return ErrClosed
	}
	return f.spool.Add(f.module, count)
}

// Close ends the feature. The last one of its module gives the seat back, as [App.Close] does.
// Further calls do nothing.
func (f *Feature) Close() error {
	if f.closed.Swap(true) || f.child == nil {
		return nil
	}
	return f.child.release()
}

// allow keeps the options of a start for the children. Its license is found already.
func (fs *features) allow(o StartOptions) {
	if o.hosted != nil {
		o.LicenseKey, o.hosted = "", nil // the start has kept the activation code
	} else {
		o.Portal = ""
	}
	fs.options, fs.byModule = &o, map[string]*sharedChild{}
}

func (fs *features) childFor(module string) *sharedChild {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if fs.byModule[module] == nil {
		fs.byModule[module] = &sharedChild{owner: fs, semaphore: make(chan struct{}, 1)}
	}
	return fs.byModule[module]
}

// startChild starts a child, unless there are too many, or the parent ends meanwhile.
func (fs *features) startChild(o *StartOptions) (*App, error) {
	if fs.life.Err() != nil {
		return nil, ErrClosed
	}
	if fs.count.Add(1) > featuresMax {
		fs.count.Add(-1)
		what := fmt.Sprintf(sentences.TooManyFeatures, strconv.Itoa(featuresMax))
		return nil, featureError(what, sentences.TooManyFeaturesRemedy)
	}
	ctx, cancel := context.WithCancel(o.Context)
	defer cancel()
	defer context.AfterFunc(fs.life, cancel)()
	o.Context = ctx
	app, err := o.startApp()
	if err != nil {
		fs.count.Add(-1)
	}
	if err != nil && fs.life.Err() != nil {
		return nil, ErrClosed
	}
	return app, err
}

// endEach ends all starts of children, stops the background work of those that run, and calls end for each.
func (fs *features) endEach(end func(*Spool) error) (err error) {
	fs.end()
	fs.mu.Lock()
	children := slices.Collect(maps.Values(fs.byModule))
	fs.mu.Unlock()
	for _, c := range children {
		c.semaphore <- struct{}{}
		if c.app != nil {
			c.app.stopBackground()
			failure := end(c.app.Spool)
			err = cmp.Or(err, failure) // the children fail alike
		}
		<-c.semaphore
	}
	return err
}

// acquire adds a user. The first one starts the child.
func (c *sharedChild) acquire(o *StartOptions) (app *App, err error) {
	select {
	case c.semaphore <- struct{}{}:
	case <-o.Context.Done():
		return nil, o.Context.Err()
	}
	defer func() { <-c.semaphore }()
	if c.users == 0 {
		c.app, err = c.owner.startChild(o)
	}
	if err == nil {
		c.users++
	}
	return c.app, err
}

// release removes a user. The last one closes the child, unless the parent has done that.
func (c *sharedChild) release() error {
	c.semaphore <- struct{}{}
	defer func() { <-c.semaphore }()
	c.users--
	if c.users > 0 {
		return nil
	}
	app := c.app
	c.app = nil
	defer c.owner.count.Add(-1)
	if app.closed.Load() {
		return nil
	}
	return app.Close()
}
