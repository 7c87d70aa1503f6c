package objects

import (
	"errors"
	"strings"
	"testing"

	"muster/admin/admintest"
	"muster/engine"
	"muster/engine/catalog"
)

type pet struct {
	Name string `json:"name"`
}

type world struct {
	*admintest.Server
	store      *Store
	cats, dogs *Kind[pet]
}

func newWorld(t *testing.T) *world {
	l := admintest.New(t)
	s := NewStore(l)
	return &world{l, s, NewKind[pet](s, catalog.ObjectToken), NewKind[pet](s, catalog.ObjectAccount)}
}

// names are those of all objects of a kind, with their numbers.
func names(t *testing.T, k *Kind[pet]) string {
	t.Helper()
	list, err := k.All(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var text []string
	for _, o := range list {
		text = append(text, string(rune('0'+o.ID))+o.V.Name)
	}
	return strings.Join(text, " ")
}

// One edit changes two kinds, and what it has changed it reads; after it, reading
// does not go through the decider.
func TestEditSpansKinds(t *testing.T) {
	w := newWorld(t)
	err := w.store.Edit(t.Context(), func(c *engine.Core) error {
		if _, err := w.cats.Add(c, &pet{"Tom"}); err != nil {
			return err
		}
		if list, err := w.cats.In(c); err != nil || len(list) != 1 {
			t.Errorf("in the edit: %v, %v", list, err)
		}
		_, err := w.dogs.Add(c, &pet{"Rex"})
		return err
	}, w.cats, w.dogs)
	if err != nil {
		t.Fatal(err)
	}
	runs := w.Runs
	if got := names(t, w.cats) + ", " + names(t, w.dogs); got != "1Tom, 1Rex" || w.Runs != runs {
		t.Errorf("%s, read with %d edits", got, w.Runs-runs)
	}
}

// A number is never used again.
func TestRemove(t *testing.T) {
	w := newWorld(t)
	edit := func(change func(c *engine.Core) error) {
		t.Helper()
		if err := w.cats.Edit(t.Context(), func(c *engine.Core, _ []Object[pet]) error { return change(c) }); err != nil {
			t.Fatal(err)
		}
	}
	add := func(name string) func(c *engine.Core) error {
		return func(c *engine.Core) error { _, err := w.cats.Add(c, &pet{name}); return err }
	}
	edit(add("Tom"))
	edit(add("Kit"))
	edit(func(c *engine.Core) error { w.cats.Remove(c, 2); return nil })
	edit(add("Puss"))
	edit(func(c *engine.Core) error { return w.cats.Put(c, 1, &pet{"Thomas"}) })
	if got := names(t, w.cats); got != "1Thomas 3Puss" {
		t.Errorf("%s", got)
	}
}

// After an edit whose outcome is not known the list is read again.
func TestDoubt(t *testing.T) {
	w := newWorld(t)
	if got := names(t, w.cats); got != "" {
		t.Fatalf("%s", got)
	}
	w.Fail = errors.New("in doubt")
	add := func(c *engine.Core, _ []Object[pet]) error { _, err := w.cats.Add(c, &pet{"Tom"}); return err }
	if err := w.cats.Edit(t.Context(), add); !errors.Is(err, w.Fail) {
		t.Fatal(err)
	}
	if w.cats.Remembered() != nil {
		t.Error("the list from before is still remembered")
	}
	if _, err := w.cats.All(t.Context()); !errors.Is(err, w.Fail) {
		t.Errorf("read in doubt: %v", err)
	}
	w.Fail = nil
	if got := names(t, w.cats); got != "1Tom" {
		t.Errorf("%s", got)
	}
}

// An edit that fails, such as a wrong login, leaves the kinds remembered that it did not write.
func TestRefusedEdit(t *testing.T) {
	w := newWorld(t)
	names(t, w.cats)
	refused := errors.New("refused")
	if err := w.store.Edit(t.Context(), func(*engine.Core) error { return refused }, w.cats); err != refused {
		t.Fatal(err)
	}
	if w.cats.Remembered() == nil {
		t.Error("the list has to be read again")
	}
}

// A kind that an edit does not name would be remembered wrongly.
func TestEditNamesItsKinds(t *testing.T) {
	w := newWorld(t)
	defer func() {
		if recover() == nil {
			t.Error("a kind was changed in an edit that does not name it")
		}
	}()
	_ = w.cats.Edit(t.Context(), func(c *engine.Core, _ []Object[pet]) error { return w.dogs.Put(c, 1, &pet{"Rex"}) })
}

// An object that can't be decoded is an error; it is not skipped.
func TestDamaged(t *testing.T) {
	w := newWorld(t)
	if err := w.Do(t.Context(), func(c *engine.Core) error {
		c.PutObject(catalog.ObjectKey{Kind: catalog.ObjectToken, ID: 7}, []byte("{"))
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.cats.All(t.Context()); err == nil || !strings.Contains(err.Error(), "object 7") {
		t.Errorf("%v", err)
	}
}

// While a cluster is upgraded, an older node may lead and change what a newer one has written. [HA-7]
func TestNewerFieldsStay(t *testing.T) {
	w := newWorld(t)
	key := catalog.ObjectKey{Kind: catalog.ObjectToken, ID: 1}
	change := func(change func(c *engine.Core) error) {
		t.Helper()
		if err := w.cats.Edit(t.Context(), func(c *engine.Core, _ []Object[pet]) error { return change(c) }); err != nil {
			t.Fatal(err)
		}
	}
	change(func(c *engine.Core) error { c.PutObject(key, []byte(`{"name":"Tom","colour":"red"}`)); return nil })
	change(func(c *engine.Core) error { return w.cats.Put(c, 1, &pet{"Kit"}) })
	if text := string(w.Core.Object(key)); text != `{"colour":"red","name":"Kit"}` {
		t.Errorf("the object is %s", text)
	}
}
