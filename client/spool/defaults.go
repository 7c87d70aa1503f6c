package spool

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"time"

	"muster/client"
	"muster/internal/code"
	"muster/internal/files"
	"muster/internal/sdkspec/sentences"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// keyTitle begins a public key file.
const keyTitle = "muster vendor key"

// VendorKeys reads the vendor's public keys: the text of one or more files that end in .key.pub, or the
// one word that follows "PublicKey:" in such a file.
func VendorKeys(text string) (*license.KeyRing, error) {
	ring := &license.KeyRing{}
	for _, file := range keyFiles(text) {
		key, err := parseVendorKey(file)
		if err == nil {
			err = ring.Add(key)
		}
		if err != nil {
			return nil, fmt.Errorf("vendor key: %w", err)
		}
	}
	return ring, nil
}

// keyFiles cuts a text before each title but the first.
func keyFiles(text string) []string {
	parts := strings.Split(text, keyTitle)
	if len(parts) == 1 {
		return parts
	}
	for i := 1; i < len(parts); i++ {
		parts[i] = keyTitle + parts[i]
	}
	parts[1] = parts[0] + parts[1]
	return parts[1:]
}

func parseVendorKey(text string) (license.PublicKey, error) {
	key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err == nil && len(key) == ed25519.PublicKeySize {
		return license.PublicKey{ID: license.KeyID(key), Vendor: "the vendor", Key: key}, nil
	}
	return license.ParsePublicKey([]byte(text))
}

// ErrNoHome means that [Start] has no place for its default directory. A temporary directory is no way
// out: the application would lose its usage with it, and take another seat each time.
var ErrNoHome = errors.New("there is no directory for the license state")

// DefaultDir makes the directory in which [Start] keeps the state of a product, and returns its path.
func DefaultDir(licenseKey, product string) (string, error) {
	return makeDefaultDir(licenseKey, product)
}

// makeDefaultDir makes the directory of a product and a project. Its name does not depend on addresses,
// passwords or vendor keys, so the device stays the same when they change.
func makeDefaultDir(licenseKey, product string) (string, error) {
	if err := client.CheckKey(licenseKey); err != nil {
		return "", err
	}
	if key, err := license.ParseLicenseKey(licenseKey); err == nil {
		return makeProjectDir(key, product)
	}
	return makeAloneDir(licenseKey, product)
}

func makeProjectDir(key license.LicenseKey, product string) (string, error) {
	home, err := stateHome()
	dir := filepath.Join(home, "muster", dirName(product, key))
	if err == nil {
		err = files.MakeDir(files.InHome(dir), dir)
	}
	if err != nil {
		return "", noHome(withOwnerRemedy(err, filepath.Dir(dir)))
	}
	return dir, nil
}

// belowDefaultParent says whether a path is in the folder that has the default directories.
func belowDefaultParent(path string) bool {
	const slash = string(filepath.Separator)
	home, err := stateHome()
	return err == nil && strings.HasPrefix(path+slash, filepath.Join(home, "muster")+slash)
}

// diskOf leaves a directory that the application has chosen as it is, with its links and owners.
func diskOf(dir string) files.Disk {
	if belowDefaultParent(dir) {
		return files.InHome(dir)
	}
	return files.OS{}
}

// withOwnerRemedy explains an error about the files that an earlier release has left to root in a home.
func withOwnerRemedy(err error, dir string) error {
	if !errors.Is(err, os.ErrPermission) || !belowDefaultParent(dir) || runtime.GOOS == "windows" {
		return err
	}
	return fmt.Errorf("%w; "+sentences.OwnDirectory, err, dir)
}

func noHome(why error) error {
	return fmt.Errorf("%w (%w): set XDG_STATE_HOME to a directory that this user may write to", ErrNoHome, why)
}

var notInName = regexp.MustCompile(`[^A-Za-z0-9]+`)

// dirName is safe on every file system, whatever the product is called.
func dirName(product string, key license.LicenseKey) string {
	sum := sha256.Sum256([]byte(product + "\x00" + key.OrganizationID + "\x00" + key.ProjectID))
	return fmt.Sprintf("%.32s-%x", notInName.ReplaceAllString(product, "_"), sum[:8])
}

// stateHome is where the system's applications keep their state for this user and machine.
func stateHome() (string, error) {
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		return dir, nil
	}
	if runtime.GOOS == "windows" {
		return os.UserCacheDir() // %LOCALAPPDATA%, which does not roam
	}
	home, err := os.UserHomeDir()
	if runtime.GOOS == "darwin" {
		return filepath.Join(home, "Library", "Application Support"), err
	}
	return filepath.Join(home, ".local", "state"), err
}

// hostLabel is the host name, if it can be a label.
func hostLabel() string {
	name, err := os.Hostname()
	if err != nil || protocol.CheckLabel(name) != nil {
		return ""
	}
	return name
}

// logProblems writes problems to the standard logger. A device that is offline has the same one every
// three minutes, so each kind is written at most once an hour.
func logProblems() func(error) {
	type kind struct {
		code                            protocol.Code
		damaged, unsent, deleted, grace bool
	}
	var mu sync.Mutex
	logged := map[kind]time.Time{}
	return func(err error) {
		mu.Lock()
		defer mu.Unlock()
		k := kind{
			client.CodeOf(err), errors.Is(err, ErrDamaged), errors.Is(err, ErrUnsent), errors.Is(err, ErrDeleted),
			errors.As(err, new(graceNotice)),
		}
		if time.Since(logged[k]) >= timing.LogEvery {
			logged[k] = time.Now()
			log.Print("muster: ", code.Hide(err.Error()))
		}
	}
}
