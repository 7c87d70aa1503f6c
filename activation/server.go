package activation

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/accounts"
	"muster/internal/build"
	"muster/internal/files"
	"muster/internal/notices"
	"muster/license"
)

// Server is a running activation server.
type Server struct {
	StaffURL    string // of the staff's portal and API
	CustomerURL string // of the customers' portal; ends with a slash
	SetupCode   string // makes the first owner; "" when it is used up
	Locked      bool   // the signing key needs its passphrase
	Fingerprint string // SHA-256 of the certificate; "" without TLS

	config  Config
	store   *store.Store
	api     *api.Server
	notices *notices.Log
	ports   []*http.Server
	end     context.CancelFunc // of what runs beside requests
	ended   chan struct{}      // when that is over
}

func (s *Server) path(name string) string { return filepath.Join(s.config.Data, name) }

// Start opens the directory and both ports.
func Start(c Config) (*Server, error) {
	s := &Server{config: c, notices: notices.New(c.Log)}
	if err := s.open(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Server) open() (err error) {
	var fresh bool
	if s.store, fresh, err = store.Open(s.config.Data); err != nil {
		return err
	}
	s.noteUpgrade()
	if err := s.removeBackups(); err != nil {
		return err
	}
	if fresh { // before anything that a new operator may have to correct
		if _, err := accounts.SecretFile(s.path(SetupFile)); err != nil {
			return err
		}
	}
	key := &signer.Signer{}
	if err := s.openKey(key); err != nil {
		return err
	}
	s.Locked = !key.Ready()
	token, err := accounts.SecretFile(s.path(TokenFile))
	if err != nil {
		return err
	}
	s.SetupCode = s.setupCode()
	s.api = api.New(api.Config{
		Store: s.store, Signer: key, Token: s.openToken(), CustomerURL: func() string { return s.CustomerURL }, Backup: s.backup, Version: build.Version(),
		Hosts: s.config.Hosts, ProxiedFrom: s.config.ProxiedFrom, LocalToken: token, SetupCode: s.setupCode,
		SetupDone: func() error { return os.Remove(s.path(SetupFile)) }, Now: s.now, Log: s.config.Log,
	})
	if err := s.listen(); err != nil {
		return err
	}
	ctx, end := context.WithCancel(context.Background())
	s.end, s.ended = end, make(chan struct{})
	go func() {
		defer close(s.ended)
		s.api.Run(ctx)
	}()
	return files.Replace(files.OS{}, s.path(URLFile), []byte(s.StaffURL+"\n"))
}

// noteUpgrade logs that an older program can't open the database any more, and what is the way back.
func (s *Server) noteUpgrade() {
	u := s.store.Upgraded
	if u == nil {
		return
	}
	log := s.config.Log
	log.Warn("this muster-vendor has changed the format of the database: older ones can't open it any more", "data", s.config.Data, "from", u.From, "to", u.To)
	if u.Err != nil {
		log.Error("no backup was made before the change of the format: the only way back to the older muster-vendor is a backup of your own", "error", u.Err)
		return
	}
	log.Info("the way back to the older muster-vendor is \"muster-vendor restore\" with this backup; remove it when you don't need it any more", "backup", u.Backup)
}

func (s *Server) now() int64 { return s.config.Now().UnixNano() }

func (s *Server) setupCode() string {
	code, _ := os.ReadFile(s.path(SetupFile)) // gone: used up
	return strings.TrimSpace(string(code))
}

// downloaded are the names of backups while they are downloaded, and of what SQLite has beside them.
var downloaded = regexp.MustCompile(`^backup-[A-Z2-7]{26,}(-journal|-wal|-shm)?$`)

// removeBackups removes what a server left that was killed during a download.
func (s *Server) removeBackups() error {
	list, err := os.ReadDir(s.config.Data)
	for _, file := range list {
		if downloaded.MatchString(file.Name()) {
			err = errors.Join(err, os.Remove(s.path(file.Name())))
		}
	}
	return err
}

// backup makes a backup beside the database.
func (s *Server) backup(ctx context.Context) (*os.File, error) {
	name := s.path("backup-" + rand.Text())
	if err := store.Backup(ctx, s.config.Data, name); err != nil {
		return nil, errors.Join(err, os.RemoveAll(name))
	}
	return os.Open(name)
}

// openKey installs the key that the config has, or makes one for a new directory, and
// unlocks it when there is a passphrase.
func (s *Server) openKey(into *signer.Signer) error {
	ctx, c := context.Background(), &s.config
	var current signer.Key
	err := s.store.Read(ctx, func(tx *store.Tx) (err error) {
		current, err = signer.Current(tx)
		return err
	})
	none := errors.Is(err, signer.ErrNoKey)
	if err != nil && !none {
		return err
	}
	key := c.SigningKey
	if key == nil && c.Token != nil && none {
		if key, err = signer.OpenToken(*c.Token, c.Passphrase); err != nil {
			return err
		}
	}
	if key == nil && none {
		if c.Vendor == "" {
			return fmt.Errorf("%w: name your company to have one made (--vendor \"Acme Inc\"), or give the one that you have (--import-key)", signer.ErrNoKey)
		}
		if key, err = license.GenerateKey(c.Vendor, rand.Reader); err != nil {
			return err
		}
	}
	if key != nil && key.Public().ID != current.ID { // else it was imported at an earlier start
		return s.store.Write(ctx, func(tx *store.Tx) error { return into.Install(tx, key, c.Passphrase, s.now()/1e9) })
	}
	if c.Passphrase == nil {
		return nil
	}
	return s.store.Read(ctx, func(tx *store.Tx) error { return into.Unlock(tx, c.Passphrase, s.openToken()) })
}

// openToken opens the signing key in its token, nil if there is none.
func (s *Server) openToken() func([]byte, license.PublicKey) (license.SigningKey, error) {
	if s.config.Token == nil {
		return nil
	}
	return func(pin []byte, public license.PublicKey) (license.SigningKey, error) {
		token := *s.config.Token
		token.Vendor = public.Vendor
		key, err := signer.OpenToken(token, pin)
		if err == nil && key.Public().ID != public.ID {
			err = fmt.Errorf("the token has the key %s, and this server signs with %s", key.Public().ID, public.ID)
		}
		return key, err
	}
}

// Close lets requests under way end, and gives the directory back.
func (s *Server) Close() error {
	var errs []error
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, port := range s.ports {
		err := port.Shutdown(ctx)
		if errors.Is(err, context.DeadlineExceeded) {
			err = port.Close()
		}
		errs = append(errs, err)
	}
	if s.end != nil {
		s.end()
		<-s.ended
		errs = append(errs, os.Remove(s.path(URLFile))) // no server to find there any more
	}
	if s.store != nil {
		errs = append(errs, s.store.Close())
	}
	return errors.Join(errs...)
}
