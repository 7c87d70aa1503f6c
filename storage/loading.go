package storage

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"google.golang.org/protobuf/proto"

	"muster/engine"
	"muster/engine/table"
)

var errState = errors.New("its state is not what a backup holds")

// loadState reads a backup stream into an empty Badger.
func loadState(r io.Reader, db *badger.DB) error {
	loader := db.NewKVLoader(16)
	err := eachPair(bufio.NewReaderSize(r, 1<<20), func(kv *pb.KV) error {
		return loader.Set(&pb.KV{Key: kv.Key, Value: kv.Value, Version: 1})
	})
	return errors.Join(err, loader.Finish())
}

// eachPair visits the newest version of every key that is not deleted.
func eachPair(r *bufio.Reader, visit func(*pb.KV) error) error {
	var size [8]byte
	var last []byte // key
	for {
		if _, err := io.ReadFull(r, size[:]); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		list := &countedReader{r: r, left: binary.LittleEndian.Uint64(size[:])}
		for list.left > 0 {
			kv, err := list.pair()
			if err != nil {
				return err
			}
			if len(kv.Key) > 0 && bytes.Equal(kv.Key, last) {
				continue
			}
			last = kv.Key
			if len(kv.Meta) > 0 && kv.Meta[0]&1 != 0 {
				continue // deleted
			}
			if err := checkPair(kv); err != nil {
				return err
			}
			if err := visit(kv); err != nil {
				return err
			}
		}
	}
}

// checkPair refuses what is neither a page nor an object.
func checkPair(kv *pb.KV) error {
	key := kv.Key
	switch {
	case len(key) == len(pageKey(table.PageID{})) && key[0] == pagePrefix && key[1] < engine.Tables && len(kv.Value) == table.PageBytes:
		return nil
	case len(key) == len(pageKey(table.PageID{})) && key[0] == objectPrefix && len(kv.Value) >= 8:
		return nil
	}
	return fmt.Errorf("%w: key %.16x with %d bytes", errState, key, len(kv.Value))
}

// countedReader reads a list to its end.
type countedReader struct {
	r    *bufio.Reader
	left uint64
}

// ReadByte implements [io.ByteReader].
func (c *countedReader) ReadByte() (byte, error) {
	if c.left == 0 {
		return 0, errState
	}
	c.left--
	return c.r.ReadByte()
}

// pair reads a key with a value.
func (c *countedReader) pair() (*pb.KV, error) {
	tag, err := binary.ReadUvarint(c)
	if err != nil {
		return nil, err
	}
	size, err := binary.ReadUvarint(c)
	if err != nil {
		return nil, err
	}
	if tag != pairTag || size > pairMax || size > c.left {
		return nil, fmt.Errorf("%w: field %d with %d bytes", errState, tag>>3, size)
	}
	c.left -= size
	data := make([]byte, size)
	if _, err := io.ReadFull(c.r, data); err != nil {
		return nil, err
	}
	kv := &pb.KV{}
	if err := proto.Unmarshal(data, kv); err != nil {
		return nil, fmt.Errorf("%w: %w", errState, err)
	}
	return kv, nil
}
