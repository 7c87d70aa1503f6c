package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"muster/bench"
	"muster/internal/testing/proof"
)

// TestContainer follows the docker lines of docs/INSTALL.md: it starts a server, backs it up and restores it.
func TestContainer(t *testing.T) {
	const serve = `docker run -d --restart unless-stopped --name muster `
	c, options := newContainerHost(t), printed(t, serve+`(-v .*) muster`)
	c.serve(options)
	before := uuidText.FindString(c.exec("status"))
	c.adminPort().answersAs("licenses.test")

	c.exec(printed(t, `docker exec muster /muster (backup .*)`))
	c.server.Kill()
	c.create("")
	outputOf(t, c.command("unshare --net", printed(t, `docker run --rm -i -v muster:/data muster (restore .*)`)))
	c.serve(printed(t, serve+`(.*)…`) + options)
	status := strings.Join(strings.Fields(c.exec("status")), " ")
	wantAll(t, status, status, "server UUID "+before, "binding key", "state serving")
	c.adminPort().answersAs("licenses.test")
	c.exec("backup /data/backup.tar.zst")
	c.must(c.server.Stop(time.Minute))
}

// A node of the Compose file answers by the names of the services, and by the name that the guide puts into .env.
func TestComposeHostNames(t *testing.T) {
	guide := readFile(t, "../../docs/guides/containers.md")
	named := regexp.MustCompile(`echo MUSTER_ADMIN_HOST=(\S+) >>.env`).FindStringSubmatch(guide)
	if named == nil {
		t.Fatal("the guide puts no MUSTER_ADMIN_HOST into .env")
	}
	for value, host := range map[string]string{"": "localhost", named[1]: "license-a"} {
		c := newContainerHost(t)
		c.must(os.Mkdir(filepath.Join(c.root, "etc/muster/licenses"), 0o755))
		c.serve(composeOptions(t, map[string]string{"MUSTER_ADMIN_HOST": value}))
		c.adminPort().answersAs(host, "muster-1", "muster-2", "muster-3")
	}
}

// composeOptions returns the first node's mounts and variables as options of "docker run".
func composeOptions(t *testing.T, dotEnv map[string]string) string {
	var file struct {
		Services map[string]struct {
			Volumes     []string
			Environment map[string]string
		}
	}
	if err := yaml.Unmarshal([]byte(readFile(t, "../../deploy/compose/compose.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	options := "-v " + strings.Join(file.Services["muster-1"].Volumes, " -v ")
	for name, value := range file.Services["muster-1"].Environment {
		options += " -e " + name + "=" + value
	}
	return os.Expand(options, func(name string) string { return dotEnv[strings.TrimSuffix(name, ":-")] })
}

// printed finds a command line in docs/INSTALL.md, and returns the pattern's group.
func printed(t *testing.T, pattern string) string {
	t.Helper()
	page := strings.NewReplacer("\\\n", "", "=HOST", "=licenses.test").Replace(readFile(t, "../../docs/INSTALL.md"))
	match := regexp.MustCompile(`(?m)^\$ ` + pattern + `$`).FindStringSubmatch(page)
	if match == nil {
		t.Fatalf("docs/INSTALL.md has no line like %q", pattern)
	}
	return match[1]
}

// containerHost runs the last stage of deploy/Dockerfile without a container engine. A container has only the
// stage's files, user and environment, and a network of its own. One exists at a time, and all share the volume.
type containerHost struct {
	t         *testing.T
	root      string
	vendorKey []byte
	stage     container // with the variables of the current container
	server    *bench.Child
}

func newContainerHost(t *testing.T) *containerHost {
	proof.Long(t)
	if os.Geteuid() != 0 {
		t.Skip("only root may change the root directory, the user and the network of a process")
	}
	skipWithout(t, "unshare", "nsenter", "ip", "chroot")
	key, err := newWorld(t).vendor.Public().MarshalText()
	c := &containerHost{t: t, root: t.TempDir(), vendorKey: key, stage: lastStage(t)}
	c.must(err)
	c.unpackImage()
	return c
}

func (c *containerHost) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *containerHost) unpackImage() {
	volume := filepath.Join(c.root, c.stage.volume)
	c.must(os.Chmod(c.root, 0o755))
	c.must(os.WriteFile(filepath.Join(c.root, c.stage.entry), []byte(readFile(c.t, built(c.t))), 0o755))
	c.must(os.MkdirAll(filepath.Join(c.root, "etc/muster"), 0o755))
	c.must(os.Mkdir(volume, 0o700))
	c.must(os.Chown(volume, c.stage.uid, c.stage.uid))
}

// create applies options of "docker run": the variables, and the mount of the vendor's key.
func (c *containerHost) create(options string) {
	c.stage = lastStage(c.t)
	for _, variable := range regexp.MustCompile(`-e (\w+)=(\S*)`).FindAllStringSubmatch(options, -1) {
		c.stage.env[variable[1]] = variable[2]
	}
	key := c.stage.env["MUSTER_VENDOR_KEY"]
	c.must(os.RemoveAll(filepath.Join(c.root, key)))
	if strings.Contains(options, ":"+key+":") {
		c.must(os.WriteFile(filepath.Join(c.root, key), c.vendorKey, 0o644))
	}
}

// command runs the program in the network that the command enter leads to. Redirections in the arguments
// name files outside the container.
func (c *containerHost) command(enter, arguments string) *exec.Cmd {
	program := fmt.Sprintf("chroot --userspec=%d:%[1]d %s %s", c.stage.uid, c.root, c.stage.entry)
	cmd := exec.Command("sh", "-c", "exec "+enter+" sh -c 'ip link set lo up && exec "+program+" "+arguments+"'")
	cmd.Dir, cmd.Stderr = filepath.Dir(c.root), os.Stderr
	cmd.Env = []string{"PATH=" + os.Getenv("PATH") + ":/usr/sbin:/sbin"}
	for name, value := range c.stage.env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	return cmd
}

// serve is "docker run -d".
func (c *containerHost) serve(options string) {
	c.create(options)
	ready := func(line string) bool { return line == "ready" }
	server, err := bench.StartChild(c.command("unshare --net", c.stage.command), -1, ready)
	c.must(err)
	c.t.Cleanup(server.Kill)
	c.server = server
}

// exec is "docker exec".
func (c *containerHost) exec(arguments string) string {
	c.t.Helper()
	return outputOf(c.t, c.command("nsenter --net="+c.network(), arguments))
}

func (c *containerHost) network() string { return fmt.Sprintf("/proc/%d/ns/net", c.server.PID()) }

func (c *containerHost) adminPort() adminPort {
	return adminPort{c.t, c.network(), filepath.Join(c.root, c.stage.env["MUSTER_DATA"])}
}

// container is what an image says of its processes.
type container struct {
	entry, command, volume string
	uid                    int
	env                    map[string]string
}

// lastStage reads the last stage of the Dockerfile.
func lastStage(t *testing.T) (c container) {
	t.Helper()
	text, err := os.ReadFile("../../deploy/Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	c.env = map[string]string{}
	_, stage, _ := strings.Cut(string(text), "FROM scratch\n")
	for line := range strings.Lines(stage) {
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch word {
		case "USER":
			fmt.Sscan(rest, &c.uid)
		case "VOLUME":
			c.volume = rest
		case "ENTRYPOINT":
			c.entry = strings.Trim(rest, `[]"`)
		case "CMD":
			c.command = strings.Trim(rest, `[]"`)
		case "ENV":
			for setting := range strings.FieldsSeq(rest) {
				name, value, _ := strings.Cut(setting, "=")
				c.env[name] = value
			}
		}
	}
	if c.uid == 0 || c.volume == "" || c.entry == "" || c.command == "" || c.env["MUSTER_VENDOR_KEY"] == "" {
		t.Fatalf("the last stage of the Dockerfile says %+v", c)
	}
	return c
}
