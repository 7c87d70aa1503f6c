//go:build publish

package sdk_test

import (
	"archive/zip"
	"encoding/base64"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// central stands for the publisher's API of Maven Central. It unpacks what is uploaded into a repository.
type central struct {
	mu         sync.Mutex
	repository string
	uploads    int
}

func (c *central) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.Header.Get("Authorization") != "Bearer "+base64.StdEncoding.EncodeToString([]byte("name:right")) {
		http.Error(w, "", http.StatusUnauthorized)
		return
	}
	switch r.Method + " " + strings.TrimPrefix(r.URL.Path, "/api/v1/publisher/") {
	case "GET published":
		fmt.Fprintf(w, `{"published":%v}`, c.uploads > 0)
	case "POST status":
		fmt.Fprint(w, `{"deploymentState":"PUBLISHING"}`)
	case "POST upload":
		if err := c.unpack(r); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
		fmt.Fprint(w, "1")
	default:
		http.NotFound(w, r)
	}
}

func (c *central) unpack(r *http.Request) error {
	file, header, err := r.FormFile("bundle")
	if err != nil {
		return err
	}
	var bundle fs.FS
	if bundle, err = zip.NewReader(file, header.Size); err != nil {
		return err
	}
	c.uploads++
	return os.CopyFS(c.repository, bundle)
}

func TestPublishToMavenCentral(t *testing.T) {
	dist, keys, c := t.TempDir(), t.TempDir(), &central{repository: t.TempDir()}
	server := httptest.NewServer(c)
	defer server.Close()
	env := []string{"D=" + dist, "R=" + c.repository, "V=" + sourceVersion(t), "GNUPGHOME=" + keys,
		"MAVEN_PORTAL=" + server.URL, "MAVEN_TOKEN=name:right", "MAVEN_GROUP=com.example", "MAVEN_DEVELOPER=Ann & <Bob>",
		"PROJECT_URL=https://example.com/muster"}
	defer shell(t, "gpgconf --kill all", env...)
	shell(t, `java/pack.sh $V $D; android/pack.sh $V $D
		gpg -q --batch --passphrase '' --quick-generate-key test@example.com ed25519`, env...)

	wrong := exec.Command("java/publish.sh", dist, sourceVersion(t))
	wrong.Env = append(append(os.Environ(), env...), "MAVEN_TOKEN=name:wrong")
	if out, err := wrong.CombinedOutput(); err == nil || !strings.Contains(string(out), "MAVEN_TOKEN") {
		t.Errorf("with a wrong token: %v\n%s", err, out)
	}
	shell(t, `java/publish.sh $D $V --dry-run; test -z "$(ls $R)"; java/publish.sh $D $V; java/publish.sh $D $V
		for signature in $R/com/example/*/$V/*.asc; do gpg -q --verify $signature; done
		grep -q '^  <groupId>com.example<' $R/com/example/muster-android/$V/*.pom`, env...)
	// Two packages, each with sources, Javadoc and POM; each file with a signature and two checksums.
	files, _ := filepath.Glob(filepath.Join(c.repository, "com/example/*/*/*"))
	if len(files) != 2*4*4 || c.uploads != 1 {
		t.Errorf("%d uploads brought %v", c.uploads, files)
	}
}
