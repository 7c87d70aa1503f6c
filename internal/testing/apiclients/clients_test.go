package apiclients

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestGeneratedClients(t *testing.T) {
	dir := t.TempDir()
	run(t, "../../..", "go", "build", "-o", dir, "./cmd/muster", "./cmd/muster-vendor")
	urls := startServers(t, dir)
	for i, url := range urls {
		urls[i] = laterServer(t, url, filepath.Join(dir, apis[i]+".json"))
	}
	must(t, os.CopyFS(dir, os.DirFS("testdata")))
	// Each program uses what the earlier ones have stored.
	t.Run("oapi-codegen", func(t *testing.T) { testGo(t, dir, urls) })
	t.Run("openapi-python-client", func(t *testing.T) { testPythonClient(t, dir, urls) })
	t.Run("openapi-generator for Python", func(t *testing.T) { testPython(t, dir, urls) })
	t.Run("openapi-generator for Java", func(t *testing.T) { testJava(t, dir, urls) })
}

var apis = []string{"admin", "staff", "customer"}

func testGo(t *testing.T, dir string, urls []string) {
	copyModule(t, dir)
	for _, name := range apis {
		must(t, os.Mkdir(filepath.Join(dir, name), 0o700))
		run(t, ".", "go", "tool", "oapi-codegen", "-generate", "types,client", "-package", name,
			"-o", filepath.Join(dir, name, "client.go"), filepath.Join(dir, name+".json"))
	}
	wantOutput(t, dir, "Beta Ltd has Reader for 5 devices\n", urls, "go", "run", ".")
}

func testPythonClient(t *testing.T, dir string, urls []string) {
	run(t, dir, "python3", "-m", "venv", "venv")
	run(t, dir, "venv/bin/pip", "install", "--quiet", "--disable-pip-version-check", "-r", "requirements.txt")
	for _, name := range apis {
		run(t, dir, "venv/bin/openapi-python-client", "generate", "--path", name+".json", "--meta", "none",
			"--config", "python-client.yaml", "--output-path", name+"_client")
	}
	wantOutput(t, dir, "the item counts later-value\n", urls, "venv/bin/python", "python_client.py")
}

func testPython(t *testing.T, dir string, urls []string) {
	for _, name := range apis {
		generate(t, dir, name, "python", ".", "generateSourceCodeOnly=true,packageName="+name+"_sdk")
	}
	wantOutput(t, dir, "the item counts later-value\n", urls, "venv/bin/python", "generator.py")
}

// testJava uses the generator's defaults, except for the names of packages.
func testJava(t *testing.T, dir string, urls []string) {
	for _, name := range apis {
		packages := "invokerPackage=API,apiPackage=API.api,modelPackage=API.model"
		generate(t, dir, name, "java", "java", strings.ReplaceAll(packages, "API", name))
	}
	project := filepath.Join(dir, "java")
	run(t, project, "mvn", "-q", "-B", "compile", dependencyPlugin+":copy-dependencies")
	wantOutput(t, dir, "the item counts later-value, and has addedLater\n", urls,
		"java", "-cp", "java/target/classes:java/target/dependency/*", "Main.java")
}

const (
	dependencyPlugin = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1"
	generator        = "org.openapitools:openapi-generator-cli:7.29.0"
)

// generate runs openapi-generator.
func generate(t *testing.T, dir, api, language, output, properties string) {
	const jar = "openapi-generator-cli.jar"
	if _, err := os.Stat(filepath.Join(dir, jar)); err != nil {
		run(t, dir, "mvn", "-q", "-B", dependencyPlugin+":copy", "-Dartifact="+generator,
			"-DoutputDirectory=.", "-Dmdep.stripVersion")
	}
	run(t, dir, "java", "-XX:TieredStopAtLevel=1", "-jar", jar, "generate", "-i", api+".json", "-g", language,
		"-o", output, "-p", properties,
		"--global-property", "apiTests=false,modelTests=false,apiDocs=false,modelDocs=false")
}

// wantOutput runs a program with the addresses as its arguments.
func wantOutput(t *testing.T, dir, want string, urls []string, program ...string) {
	if got := run(t, dir, append(program, urls...)...); got != want {
		t.Errorf("the clients print %q, want %q", got, want)
	}
}

// startServers returns the addresses of the admin API, the staff's API and the customers' API.
func startServers(t *testing.T, dir string) []string {
	const anyPort = "127.0.0.1:0"
	must(t, os.WriteFile(filepath.Join(dir, "passphrase"), []byte("correct horse battery"), 0o600))
	banners := serve(t, dir, "muster", "--listen", anyPort, "--admin", anyPort,
		"--binding", "key", "--disk-floor", "0") +
		serve(t, dir, "muster-vendor", "--listen", anyPort, "--customers", anyPort,
			"--vendor", "Acme Inc", "--passphrase-file", "passphrase")
	return regexp.MustCompile(`http://[\d.:]+`).FindAllString(banners, 3)
}

// serve starts a server, and returns its output up to the word "ready".
func serve(t *testing.T, dir, program string, flags ...string) (banner string) {
	server := exec.CommandContext(t.Context(), filepath.Join(dir, program), append([]string{"serve"}, flags...)...)
	server.Dir, server.Stderr = dir, t.Output()
	out, err := server.StdoutPipe()
	must(t, err)
	must(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test has killed it
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == "ready" {
			return banner
		}
		banner += lines.Text() + "\n"
	}
	t.Fatalf("%s has ended: %s", program, banner)
	return ""
}

func copyModule(t *testing.T, dir string) {
	for _, file := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(file)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, file), text, 0o600))
	}
}

func run(t *testing.T, dir string, line ...string) string {
	command := exec.CommandContext(t.Context(), line[0], line[1:]...)
	command.Dir, command.Env, command.Stderr = dir, append(os.Environ(), "CGO_ENABLED=0"), t.Output()
	out, err := command.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(line, " "), err, out)
	}
	return string(out)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
