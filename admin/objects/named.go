package objects

import (
	"context"

	"muster/engine"
)

// Named is an object with a name that is unique in its kind and never changes.
type Named interface{ ObjectName() string }

// nameIndex finds ids by name. Ids are never used again, so it only has to read the objects that were added.
type nameIndex struct {
	ids  map[string]uint32
	read uint32 // the highest id that it has read
}

// indexStep is how many objects one turn in the decider adds to the index.
const indexStep = 100

// Find reads the object with a name. Its ID is 0 if there is none.
func Find[T Named](ctx context.Context, k *Kind[T], name string) (found Object[T], err error) {
	err = EditOne(ctx, k, name, func(_ *engine.Core, o Object[T]) error {
		found = o
		return nil
	})
	return found, err
}

// EditOne is [Kind.Edit] with only the object that has a name. Its ID is 0 if there is none.
func EditOne[T Named](ctx context.Context, k *Kind[T], name string, change func(*engine.Core, Object[T]) error) error {
	indexed := false
	step := func(c *engine.Core) (err error) {
		indexed, err = index(c, k)
		if !indexed {
			return err
		}
		id := k.names.ids[name]
		o, err := k.decodeOne(id, c.Object(k.key(id)))
		if err != nil {
			return err
		}
		return change(c, o)
	}
	for !indexed {
		if err := k.store.Edit(ctx, step, lazy[T]{k}); err != nil {
			return err
		}
	}
	return nil
}

// index adds some objects to the kind's index, and says whether it has all.
func index[T Named](c *engine.Core, k *Kind[T]) (done bool, err error) {
	if k.names.ids == nil {
		k.names.ids = map[string]uint32{}
	}
	for range indexStep {
		id := k.names.read + 1
		if id >= c.NextObjectID(k.number) {
			return true, nil
		}
		o, err := k.decodeOne(id, c.Object(k.key(id)))
		if err != nil {
			return false, err
		}
		if o.ID != 0 {
			k.names.ids[o.V.ObjectName()] = id
		}
		k.names.read = id
	}
	return false, nil
}

// lazy is a kind whose list is dropped by a change. [Kind.All] reads it again when it is needed.
type lazy[T any] struct{ *Kind[T] }

func (l lazy[T]) reread(*engine.Core) (remember func() error) {
	if l.written {
		l.forget()
	}
	return func() error { return nil }
}
