//go:build packages

package sdk_test

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestInstallFromGit types the manual's commands for the programs, the Go SDK and the Python SDK, and counts a use.
// Go takes no file URL, so git maps a host name to a repository on this machine.
func TestInstallFromGit(t *testing.T) {
	t.Parallel()
	const host, path = "git.example.test", "tools/muster"
	url, repo, bin := "https://"+host+"/"+path, repository(t), t.TempDir()
	newUser := func(t *testing.T) *developer {
		d := newDeveloper(t, bin, "URL", url+".git", "HOST/PATH", host+"/"+path, "HOST", host)
		d.env = append(d.env, "GOBIN="+bin, "GIT_ALLOW_PROTOCOL=file:https", "GIT_CONFIG_COUNT=2",
			"GIT_CONFIG_KEY_0=url.file://"+repo+".insteadOf", "GIT_CONFIG_VALUE_0="+url+".git",
			"GIT_CONFIG_KEY_1=url.file://"+repo+".insteadOf", "GIT_CONFIG_VALUE_1="+url)
		return d
	}

	installer, printed := newUser(t), ""
	for _, command := range commands(section(t, "install/linux.md", "From the sources")) {
		printed, _ = installer.types(command)
	}
	head, _ := installer.types("git -C muster rev-parse HEAD")
	want := regexp.MustCompile(`^muster ` + regexp.QuoteMeta(sourceVersion(t)) + `\+` + head[:8] + `\ncommit ` + head + `\n`)
	if !want.MatchString(printed) {
		t.Errorf("muster --version prints %q, want %s", printed, want)
	}

	tutorial := readTutorial(t)
	for name, page := range map[string]string{"Go": "develop/go.md", "Python": "develop/python.md"} {
		t.Run(name, func(t *testing.T) {
			d := newUser(t)
			if name == "Go" {
				d.env = append(d.env, ownModuleCache(t)...)
			}
			l := tutorial.languages[slices.IndexFunc(tutorial.languages, func(l language) bool { return l.name == name })]
			l.text = section(t, page, "Install from a git URL")
			d.rehearse(tutorial, "1h")
			d.wants(d.build(l), true, "")
			d.seesUses(tutorial, 3)
		})
	}
}

// section is the text below a heading of a page of the manual.
func section(t *testing.T, page, heading string) string {
	_, text, found := strings.Cut(readText(t, "../docs/"+page), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no section %q", page, heading)
	}
	text, _, _ = strings.Cut(text, "\n## ")
	return text
}

// ownModuleCache keeps the test's module out of this machine's cache, which supplies the other modules.
func ownModuleCache(t *testing.T) (env []string) {
	out, err := exec.Command("go", "env", "GOMODCACHE", "GOPROXY").Output()
	if err != nil {
		t.Fatal(err)
	}
	cache, proxy, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	return []string{
		"GOMODCACHE=" + t.TempDir(), "GOFLAGS=-modcacherw " + cacheFlags,
		"GOPROXY=file://" + cache + "/cache/download," + proxy,
	}
}
