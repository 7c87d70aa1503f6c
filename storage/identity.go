package storage

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"muster/internal/fips"
	"muster/internal/machine"
	"muster/license"
)

// Identity identifies a server [SRV-1]: its keys, which never change, and the
// machine it runs on.
type Identity struct {
	SigningKey   ed25519.PrivateKey
	HandshakeKey [32]byte // X25519, private
	TokenKey     [16]byte // keys the PRF of stream tokens
	Public       license.ServerIdentity
	// Old says that the server, or its cluster, was set up with release 1.3 or earlier.
	Old bool
	// Moved says that this start found another machine than the ones before.
	Moved bool
	// Changed names the facts that differ from those in the UUID. The next difference gives the server a new UUID.
	Changed []string
	// PresentUUID is the UUID of the hardware as it is now, which [Dir.Rebind] gives the server.
	PresentUUID license.UUID
	former      map[license.UUID][]string // the facts that differ, by the UUIDs on other machines
	// Losses are when the operator accepted that the counters were lost, unix seconds.
	Losses []int64
	// Restores are the backups that this directory was made of, one after the other.
	Restores []Restored
}

// DerivePassword computes a session password from a text [PRJ-8].
func (id *Identity) DerivePassword(text string) string {
	mac := hmac.New(sha256.New, id.TokenKey[:])
	mac.Write([]byte(text))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:12])
}

// Restored says that a backup was restored.
type Restored struct {
	Time   int64  `json:"time"`   // unix seconds
	Backup int64  `json:"backup"` // when the backup was made
	Reason string `json:"reason,omitempty"`
}

// identityFile is DATA/identity.json.
type identityFile struct {
	Mode         license.Binding `json:"mode"`
	SigningKey   []byte          `json:"signingKey"`   // Ed25519 seed, 32 bytes
	HandshakeKey []byte          `json:"handshakeKey"` // X25519, 32 bytes
	TokenKey     []byte          `json:"tokenKey"`     // 16 bytes
	// Recent is missing in the identities of release 1.3 and earlier.
	Recent bool `json:"after13,omitempty"`
	// Machines are the machines this directory has run on, hardware mode only.
	// Coming back to one of them brings its UUID back; the first one that fits counts.
	Machines []machine.Facts `json:"machines,omitempty"`
	// Replaced are, by the hex digest of a machine that was recorded with a placeholder for
	// its serial number, its facts without that. The UUID still comes from the digest.
	Replaced map[string]machine.Facts `json:"replaced,omitempty"`
	// New says that no journal was begun yet under this identity. Without it a missing
	// journal is a loss.
	New bool `json:"new,omitempty"`
	// Losses are when the operator accepted one, unix seconds.
	Losses   []int64    `json:"losses,omitempty"`
	Restores []Restored `json:"restores,omitempty"`
}

// ErrLost means that the counters of an identity are gone.
var ErrLost = errors.New("its journal is missing: all that was counted under this identity is lost")

// factsNeeded is how many facts hardware mode needs to tell machines apart.
const factsNeeded = machine.Least

// LoadIdentity reads the directory's identity, or makes it at the first start,
// bound by mode (0: hardware). here is what was read of this machine.
func (d *Dir) LoadIdentity(mode license.Binding, here machine.Facts) (*Identity, error) {
	f, err := d.readIdentity()
	// A checkpoint shows that a server has run here, also while the disk of its journal is not mounted.
	made := errors.Is(err, fs.ErrNotExist) && d.Fresh && !exists(d.file(manifestName))
	if made {
		f, err = newIdentity(mode), nil
	}
	if err != nil {
		return nil, err
	}
	if d.Fresh && !f.New {
		return nil, fmt.Errorf("data directory %s: %w; restore a backup, or, if there is none, go on at zero with \"muster recover --accept-loss --data %[1]s\"", d.Path, ErrLost)
	}
	digest, moved, changed, err := recordMachine(&f, here)
	if err != nil {
		return nil, err
	}
	begun := f.New && !d.Fresh
	if f.New = f.New && d.Fresh; changed || made || begun {
		if err := d.writeIdentity(&f); err != nil {
			return nil, err
		}
	}
	id, err := f.identity(digest, moved)
	if err == nil {
		id.Losses, id.Restores = f.Losses, f.Restores
		id.compare(&f, here)
	}
	return id, err
}

// CheckMachine says whether a server could bind itself to this machine. It records nothing: the server's user may read
// other facts than the caller.
func (d *Dir) CheckMachine(here machine.Facts) error {
	f, err := d.readIdentity()
	if err != nil {
		return err
	}
	_, _, _, err = recordMachine(&f, here)
	return err
}

func (d *Dir) writeIdentity(f *identityFile) error {
	out, err := json.MarshalIndent(f, "", " ")
	if err == nil {
		err = WriteFile(d.file("identity.json"), out)
	}
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	return nil
}

// readIdentity reads and checks the directory's identity.
func (d *Dir) readIdentity() (f identityFile, err error) {
	path := d.file("identity.json")
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, fmt.Errorf("identity: %w; restore it from a backup: without it the licenses on this server are lost", err)
	}
	if err != nil {
		return f, unusable(d.Path, err)
	}
	if err := json.Unmarshal(data, &f); err != nil {
		return f, fmt.Errorf("identity %s: %w; restore it from a backup", path, err)
	}
	if len(f.SigningKey) != ed25519.SeedSize || len(f.HandshakeKey) != 32 || len(f.TokenKey) != 16 {
		return f, fmt.Errorf("identity %s: a key has the wrong length; restore it from a backup", path)
	}
	return f, nil
}

// Shared is the part of the identity that all nodes of a cluster have: all of it where the
// server is bound by its key, else the key of the streams' tokens. It is secret. [HA-5]
func (d *Dir) Shared() ([]byte, error) {
	f, err := d.readIdentity()
	if err != nil {
		return nil, err
	}
	shared := identityFile{Mode: f.Mode, TokenKey: f.TokenKey, Recent: f.Recent}
	if f.Mode == license.BindKey {
		shared.SigningKey, shared.HandshakeKey = f.SigningKey, f.HandshakeKey
	}
	return json.Marshal(shared)
}

// Share begins an empty directory with what another node has given out as Shared.
func (d *Dir) Share(shared []byte) error {
	var with identityFile
	if err := json.Unmarshal(shared, &with); err != nil {
		return fmt.Errorf("identity of the cluster: %w", err)
	}
	f := newIdentity(with.Mode)
	f.TokenKey, f.Recent = with.TokenKey, with.Recent
	if with.Mode == license.BindKey {
		f.SigningKey, f.HandshakeKey = with.SigningKey, with.HandshakeKey
	}
	return d.writeIdentity(&f)
}

// lastMachine is the digest of the machine that the directory ran on last.
func (f *identityFile) lastMachine() (digest [32]byte) {
	if n := len(f.Machines); n > 0 {
		digest = f.Machines[n-1].Digest()
	}
	return digest
}

func (f *identityFile) identity(digest [32]byte, moved bool) (*Identity, error) {
	if err := fips.CheckDeviceProtocol(); err != nil {
		return nil, err
	}
	id := &Identity{SigningKey: ed25519.NewKeyFromSeed(f.SigningKey), Moved: moved, Old: !f.Recent}
	copy(id.HandshakeKey[:], f.HandshakeKey)
	copy(id.TokenKey[:], f.TokenKey)
	handshake, err := ecdh.X25519().NewPrivateKey(f.HandshakeKey)
	if err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}
	id.Public = license.ServerIdentity{
		Mode: f.Mode, SigningKey: id.SigningKey.Public().(ed25519.PublicKey),
		HandshakeKey: [32]byte(handshake.PublicKey().Bytes()), MachineDigest: digest,
	}
	return id, nil
}

func newIdentity(mode license.Binding) identityFile {
	if mode == 0 {
		mode = license.BindHardware
	}
	f := identityFile{
		Mode: mode, New: true, Recent: true,
		SigningKey: make([]byte, 32), HandshakeKey: make([]byte, 32), TokenKey: make([]byte, 16),
	}
	rand.Read(f.SigningKey)
	rand.Read(f.HandshakeKey)
	rand.Read(f.TokenKey)
	return f
}
