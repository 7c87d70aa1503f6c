//go:build publish

// "make sdk-publish" runs this file: it needs the tools of the SDKs for TypeScript, Python, Java and C#, and gpg.

package sdk_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// registries stand for npm and PyPI on this machine, and note what is uploaded. NuGet's feed is a folder.
type registries struct {
	mu      sync.Mutex
	uploads []string
	npm     []byte // the document of the package
	staged  []staged
}

// staged is a version at npm that waits for its approval.
type staged struct {
	ID      string `json:"id"`
	Version string `json:"version"`
	Shasum  string `json:"shasum"`
}

const stageID = "1de6f3db-2ed9-4d72-b3dd-8f0e2b474a2f"

func (s *registries) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, password, _ := r.BasicAuth()
	switch {
	case r.URL.Path == "/pypi" && password == "pypi-right":
		if _, file, err := r.FormFile("content"); err == nil {
			s.uploads = append(s.uploads, file.Filename)
		}
	default:
		s.serveNPM(w, r)
	}
}

// serveNPM knows the tokens "right" and "read-only". As at npm from January 2027, no token publishes by itself.
func (s *registries) serveNPM(w http.ResponseWriter, r *http.Request) {
	token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	switch {
	case token != "right" && token != "read-only":
		http.Error(w, "{}", http.StatusUnauthorized)
	case r.URL.Path == "/-/whoami":
		json.NewEncoder(w).Encode(map[string]string{"username": "publisher"})
	case r.URL.Path == "/-/stage":
		json.NewEncoder(w).Encode(map[string]any{"items": append([]staged{}, s.staged...), "total": len(s.staged)})
	case r.Method == http.MethodGet && s.npm != nil && s.staged == nil:
		w.Write(s.npm)
	case r.Method == http.MethodGet:
		http.Error(w, "{}", http.StatusNotFound)
	case token == "read-only":
		http.Error(w, "{}", http.StatusForbidden)
	case r.Method != http.MethodPost || r.URL.Path != "/-/stage/package/@muster/client":
		http.Error(w, `{"error": "E_STAGE_REQUIRED"}`, http.StatusForbidden)
	case s.npm != nil: // staged and published versions share their numbers
		http.Error(w, "{}", http.StatusConflict)
	default:
		s.stage(w, r)
	}
}

func (s *registries) stage(w http.ResponseWriter, r *http.Request) {
	var document struct {
		Versions map[string]struct{ Dist struct{ Shasum string } }
	}
	s.npm, _ = io.ReadAll(r.Body)
	json.Unmarshal(s.npm, &document)
	for version, v := range document.Versions {
		s.staged = append(s.staged, staged{stageID, version, v.Dist.Shasum})
	}
	s.uploads = append(s.uploads, r.URL.Path)
	json.NewEncoder(w).Encode(map[string]string{"stageId": stageID})
}

// approve publishes the staged version, as a person with a second factor does.
func (s *registries) approve() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.staged = nil
}

func (s *registries) taken() (uploads []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	uploads, s.uploads = s.uploads, nil
	return uploads
}

// release makes the packages for this machine, as "make release" does for all.
func release(t *testing.T) (dist, version string) {
	dist, version = t.TempDir(), sourceVersion(t)
	shell(t, `./pack.sh $V $D linux/amd64; cd $D; sha256sum * >SHA256SUMS`, "SDKS=required", "V="+version, "D="+dist)
	return dist, version
}

func TestPublish(t *testing.T) {
	dist, version := release(t)
	s, feed := &registries{}, t.TempDir()
	server := httptest.NewServer(s)
	defer server.Close()
	publish := func(flags, said string, env ...string) (uploads []string) {
		t.Helper()
		c := exec.Command("./publish.sh", append([]string{dist, version}, strings.Fields(flags)...)...)
		c.Env = slices.Concat(os.Environ(), []string{
			"REGISTRIES=pypi nuget npm", "PLATFORMS=linux/amd64", "NPM_REGISTRY=" + server.URL, "NPM_TOKEN=right",
			"PYPI_URL=" + server.URL + "/pypi", "PYPI_TOKEN=pypi-right", "NUGET_SOURCE=" + feed, "NUGET_API_KEY=key",
		}, env)
		out, err := c.CombinedOutput()
		if !strings.Contains(string(out), said) || (err != nil) != strings.Contains(string(out), "nothing was uploaded") {
			t.Fatalf("%v %s: %v, want %q in\n%s", env, flags, err, said, out)
		}
		pushed, _ := filepath.Glob(filepath.Join(feed, "*.nupkg"))
		return append(s.taken(), pushed...)
	}
	refused := slices.Concat(
		publish("", "does not take NPM_TOKEN", "NPM_TOKEN=wrong"),
		publish("", "npm did not stage", "NPM_TOKEN=read-only"),
		publish("", "musllinux_1_2_x86_64.whl is missing", "PLATFORMS=musl/amd64", "REGISTRIES=pypi"),
		publish("--dry-run", "This was a dry run", "REGISTRIES=npm"))
	if len(refused) > 0 {
		t.Fatalf("%v was uploaded", refused)
	}
	if uploads := publish("", "staged: npm"); len(uploads) != 5 {
		t.Errorf("%v was uploaded, want a wheel, the sdist, npm's package and two of NuGet", uploads)
	}
	// The stand-in refuses a second upload.
	publish("", "npm stage approve "+stageID, "REGISTRIES=npm")
	s.mu.Lock()
	s.staged[0].Shasum = "of another file"
	s.mu.Unlock()
	publish("--dry-run", "npm stage reject "+stageID, "REGISTRIES=npm")
	s.approve()
	publish("", "published: npm", "REGISTRIES=npm")
	shell(t, `echo >>$D/muster-client-$V.tgz`, "V="+version, "D="+dist)
	publish("", `is not as "make release" has left it`)
}

// TestSourceDistribution builds the library from the sdist alone.
func TestSourceDistribution(t *testing.T) {
	shell(t, `${PYTHON:-python3} -m venv $D && $D/bin/pip install --quiet build && $D/bin/python -m build -o $D python
		$D/bin/pip install --quiet $D/*.whl && $D/bin/python -c 'import muster._native as n; n.library()'`,
		"D="+t.TempDir())
}
