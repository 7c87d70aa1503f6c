// Package objects keeps what the admin plane has to remember, such as accounts,
// tokens and settings: JSON objects of the engine, journaled and recovered like
// everything else. They are few, and read far more often than changed.
//
// A [Store] runs edits, and a [Kind] holds the objects of one kind. The caller
//
//  1. makes one Store over the [Decider] of a server, and every Kind with [NewKind],
//  2. reads with [Kind.All], which does not go through the decider, and
//  3. changes in [Store.Edit], which names the kinds that the edit may change. In
//     the edit it reads with [Kind.In], checks, and only then writes: an edit that
//     returns an error must have written nothing, for nothing is taken back.
//
// An edit runs in the decider, in one order with all decisions and all other edits.
// What it changes, of several kinds too, is durable together when Edit returns, or
// not at all.
package objects

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"

	"muster/engine"
	"muster/engine/catalog"
)

// Decider runs changes in the decider.
type Decider interface {
	// Do runs f once, in order with all decisions, and returns when what it
	// changed is durable. It returns f's error, or why f did not run; that it
	// never will while the server stops is ErrUnavailable.
	Do(ctx context.Context, f func(*engine.Core) error) error
}

// ErrUnavailable is what a Decider wraps when the server is starting or
// stopping; callers get 503.
var ErrUnavailable = errors.New("the server is starting or stopping")

// Store runs edits of objects.
type Store struct {
	Types []reflect.Type // of the objects of its kinds

	decider Decider
	change  sync.Mutex    // held over an edit
	age     atomic.Uint64 // counts up when objects changed without an edit of this store
}

// Forget drops the remembered objects of all kinds: another node of a cluster has changed some.
func (s *Store) Forget() { s.age.Add(1) }

// NewStore makes a store. Kinds are edited through one store alone.
func NewStore(decider Decider) *Store { return &Store{decider: decider} }

// Changed is a Kind, of whatever type its objects are.
type Changed interface {
	open(bool)
	reread(c *engine.Core) (remember func(), err error)
	takeWritten() bool
	forget()
}

// Edit runs a change of objects of these kinds and remembers them as they are
// then.
func (s *Store) Edit(ctx context.Context, change func(*engine.Core) error, kinds ...Changed) error {
	s.change.Lock()
	defer s.change.Unlock()
	var remember []func()
	err := s.decider.Do(ctx, func(c *engine.Core) error {
		for _, k := range kinds {
			k.open(true)
			defer k.open(false)
		}
		if err := change(c); err != nil {
			return err
		}
		for _, k := range kinds {
			fresh, err := k.reread(c)
			if err != nil {
				return err
			}
			remember = append(remember, fresh)
		}
		return nil
	})
	for _, k := range kinds {
		if k.takeWritten() && err != nil {
			k.forget() // the outcome may be unknown
		}
	}
	if err != nil {
		return err
	}
	for _, fresh := range remember {
		fresh()
	}
	return nil
}

// Object is an object with its number.
type Object[T any] struct {
	ID uint32
	V  T
}

// Kind remembers the objects of a kind, so that requests, above all unauthenticated
// ones, bypass the decider. It is right because they change only in
// edits of its store that name the kind: after a change, before its answer, the
// list is replaced, and an outcome that is not known drops it.
type Kind[T any] struct {
	store   *Store
	number  catalog.ObjectKind
	list    atomic.Pointer[remembered[T]]
	edited  bool // an edit that names the kind runs; the decider's alone
	written bool // by that edit
}

// remembered is a list, and how old the store was when it was read.
type remembered[T any] struct {
	objects []Object[T]
	age     uint64
}

// NewKind makes the kind of a number.
func NewKind[T any](s *Store, number catalog.ObjectKind) *Kind[T] {
	s.Types = append(s.Types, reflect.TypeFor[T]())
	return &Kind[T]{store: s, number: number}
}

// All is the list, read from the engine if it is not remembered. It must not be
// changed.
func (k *Kind[T]) All(ctx context.Context) ([]Object[T], error) {
	if list := k.Remembered(); list != nil {
		return list, nil
	}
	if err := k.store.Edit(ctx, func(*engine.Core) error { return nil }, k); err != nil {
		return nil, err
	}
	if list := k.list.Load(); list != nil {
		return list.objects, nil
	}
	return nil, ErrUnavailable // a change failed in between
}

// Remembered is the list as it is remembered, nil if it is not.
func (k *Kind[T]) Remembered() []Object[T] {
	if list := k.list.Load(); list != nil && list.age == k.store.age.Load() {
		return list.objects
	}
	return nil
}

// In is the list in an edit, as the edit has left it so far.
func (k *Kind[T]) In(c *engine.Core) ([]Object[T], error) {
	list := []Object[T]{}
	for _, id := range c.ObjectIDs(k.number) {
		o := Object[T]{ID: id}
		if err := json.Unmarshal(c.Object(catalog.ObjectKey{Kind: k.number, ID: id}), &o.V); err != nil {
			return nil, fmt.Errorf("object %d of kind %d does not read: %w", id, k.number, err)
		}
		list = append(list, o)
	}
	return list, nil
}

// Edit is [Store.Edit] of this kind alone, with the list from before.
func (k *Kind[T]) Edit(ctx context.Context, change func(c *engine.Core, before []Object[T]) error) error {
	return k.store.Edit(ctx, func(c *engine.Core) error {
		before, err := k.In(c)
		if err != nil {
			return err
		}
		return change(c, before)
	}, k)
}

// Put writes an object, in an edit. Fields that a newer release has added to it stay. It refuses a
// [catalog.NewerField] until all nodes of the cluster know it.
func (k *Kind[T]) Put(c *engine.Core, id uint32, v *T) error {
	key := catalog.ObjectKey{Kind: k.number, ID: id}
	data, err := json.Marshal(v)
	if err == nil {
		data, err = withNewer(c.Object(key), data, reflect.TypeFor[T]())
	}
	if err == nil {
		err = c.CheckObject(key, data)
	}
	if err == nil {
		k.write(c, id, data)
	}
	return err
}

// write panics outside of an edit that names the kind, for the remembered list
// would be wrong from then on.
func (k *Kind[T]) write(c *engine.Core, id uint32, data []byte) {
	if !k.edited {
		panic(fmt.Sprintf("objects: kind %d is changed in an edit that does not name it", k.number))
	}
	k.written = true
	c.PutObject(catalog.ObjectKey{Kind: k.number, ID: id}, data)
}

// Add writes an object, in an edit, under a number that none of its kind ever had.
func (k *Kind[T]) Add(c *engine.Core, v *T) (id uint32, err error) {
	id = c.NextObjectID(k.number)
	return id, k.Put(c, id, v)
}

// Remove deletes an object, in an edit.
func (k *Kind[T]) Remove(c *engine.Core, id uint32) {
	k.write(c, id, nil)
}

func (k *Kind[T]) open(edited bool) { k.edited = edited }

// takeWritten reports whether the last edit wrote an object of the kind.
func (k *Kind[T]) takeWritten() (written bool) {
	written, k.written = k.written, false
	return written
}

func (k *Kind[T]) reread(c *engine.Core) (remember func(), err error) {
	if !k.written && k.Remembered() != nil {
		return func() {}, nil
	}
	age := k.store.age.Load()
	list, err := k.In(c)
	return func() { k.list.Store(&remembered[T]{list, age}) }, err
}

func (k *Kind[T]) forget() { k.list.Store(nil) }

// withNewer adds to an object's new JSON the fields of the old one that its type does not know: a newer release wrote
// them, in a cluster that is half upgraded, and misses them when it leads again.
func withNewer(before, data []byte, t reflect.Type) ([]byte, error) {
	var was map[string]json.RawMessage
	if json.Unmarshal(before, &was) != nil { // there was none
		return data, nil
	}
	known := map[string]bool{}
	fieldsOf(t, known)
	maps.DeleteFunc(was, func(name string, _ json.RawMessage) bool { return known[strings.ToLower(name)] })
	if len(was) == 0 {
		return data, nil
	}
	if err := json.Unmarshal(data, &was); err != nil {
		return nil, err
	}
	return json.Marshal(was)
}

// fieldsOf notes the names that a type has in JSON, which are read in any case.
func fieldsOf(t reflect.Type, names map[string]bool) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "" && f.Type.Kind() == reflect.Struct:
			fieldsOf(f.Type, names)
		case name == "":
			name = f.Name
			fallthrough
		default:
			names[strings.ToLower(name)] = true
		}
	}
}
