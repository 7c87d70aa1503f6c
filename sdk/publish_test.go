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
}

func (s *registries) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, password, _ := r.BasicAuth()
	switch {
	case r.URL.Path == "/pypi" && password == "pypi-right":
		if _, file, err := r.FormFile("content"); err == nil {
			s.uploads = append(s.uploads, file.Filename)
		}
	case r.Header.Get("Authorization") != "Bearer right":
		http.Error(w, "{}", http.StatusUnauthorized)
	case r.URL.Path == "/-/whoami":
		json.NewEncoder(w).Encode(map[string]string{"username": "publisher"})
	case r.Method == http.MethodPut:
		s.npm, _ = io.ReadAll(r.Body)
		s.uploads = append(s.uploads, r.URL.Path)
	case s.npm != nil:
		w.Write(s.npm)
	default:
		http.Error(w, "{}", http.StatusNotFound)
	}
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
		publish("", "musllinux_1_2_x86_64.whl is missing", "PLATFORMS=musl/amd64", "REGISTRIES=pypi"),
		publish("--dry-run", "This was a dry run", "REGISTRIES=npm"))
	if len(refused) > 0 {
		t.Fatalf("%v was uploaded", refused)
	}
	if uploads := publish("", "published: npm"); len(uploads) != 5 {
		t.Errorf("%v was uploaded, want a wheel, the sdist, npm's package and two of NuGet", uploads)
	}
	if uploads := publish("", "published: npm", "REGISTRIES=npm"); slices.Contains(uploads, "/@muster/client") {
		t.Error("npm's package was uploaded again")
	}
	shell(t, `echo >>$D/muster-client-$V.tgz`, "V="+version, "D="+dist)
	publish("", `is not as "make release" has left it`)
}

// TestSourceDistribution builds the library from the sdist alone.
func TestSourceDistribution(t *testing.T) {
	shell(t, `${PYTHON:-python3} -m venv $D && $D/bin/pip install --quiet build && $D/bin/python -m build -o $D python
		$D/bin/pip install --quiet $D/*.whl && $D/bin/python -c 'import muster._native as n; n.library()'`,
		"D="+t.TempDir())
}
