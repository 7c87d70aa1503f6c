package released

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// surfaceOf lists the commands of a program and their flags, a line each, as their help
// texts have them: "muster item list" and "muster item list --json".
func surfaceOf(t *testing.T, p programs, program string, commands ...string) (list []string) {
	t.Helper()
	name := strings.Join(append([]string{program}, commands...), " ")
	text, _ := p.run(t, p.dir, program, append(commands, "--help")...)
	list = append(list, name)
	section := "Usage:"
	_, usage, _ := strings.Cut(string(text), "Usage:\n")
	var aliases []string
	for line := range strings.Lines(usage) {
		words := strings.Fields(line)
		switch {
		case !strings.HasPrefix(line, " "):
			section = strings.TrimSpace(line)
		case section == "Usage:" && strings.HasPrefix(strings.Join(words, " "), name) && !strings.HasSuffix(line, "[command]\n"):
			list = append(list, "usage: "+strings.TrimSuffix(strings.Join(words, " "), " [flags]"))
		case section == "Flags:" || section == "Global Flags:":
			if i := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "--") }); i >= 0 {
				list = append(list, name+" "+words[i])
			}
		case section == "Aliases:" && len(commands) == 1: // a renamed group keeps its former name
			aliases = strings.Split(strings.TrimSpace(line), ", ")[1:]
		case section == "Usage:" || section == "Aliases:" || section == "Examples:":
		case words[0] != "help" && words[0] != "completion": // under "Available Commands:" or the title of a group
			list = append(list, surfaceOf(t, p, program, append(slices.Clone(commands), words[0])...)...)
		}
	}
	for _, line := range slices.Clone(list) {
		for _, alias := range aliases {
			list = append(list, strings.Replace(line, name, program+" "+alias, 1))
		}
	}
	return list
}

// commandsOf are the command lines of a release that show something: those that need no
// arguments, and some with them.
func commandsOf(surface []string) (list []call) {
	for _, line := range surface {
		args := strings.Fields(strings.TrimPrefix(line, "usage: muster "))
		if strings.HasPrefix(line, "usage: ") && slices.Contains([]string{"list", "show", "status"}, args[len(args)-1]) {
			list = append(list, call{Args: append(args, "--json")})
		}
	}
	for _, line := range []string{
		"item show 100001/scan --json", "project show PROJECT --json", "key PROJECT", "project edit PROJECT --name Renamed --json",
		"project create Second --json", "token create --name ci --scope read --json", "address set tcp://licenses.example.com:4808 --json", "ticket rotate --json",
	} {
		list = append(list, call{Args: strings.Fields(line)})
	}
	return list
}

// apiLines are the operations of an OpenAPI document with what goes in and comes out. required are the inputs that a
// request needs: "PUT /api/v1/session/zone takes" for a body, and "PUT /api/v1/session/zone takes zone" for a field of it.
func apiLines(t *testing.T, text []byte) (list, required []string) {
	t.Helper()
	var document map[string]any
	if err := json.Unmarshal(text, &document); err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	var walk func(at string, schema any, depth int)
	walk = func(at string, schema any, depth int) {
		s, _ := schema.(map[string]any)
		if ref, ok := s["$ref"].(string); ok {
			var found any = document
			for name := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
				found = found.(map[string]any)[name]
			}
			walk(at, found, depth)
			return
		}
		properties, _ := s["properties"].(map[string]any)
		needed, _ := s["required"].([]any)
		for name, property := range properties {
			seen[at+" "+strings.TrimSpace(name)] = true
			if strings.Contains(at, " takes") && slices.Contains(needed, any(name)) {
				required = append(required, at+" "+strings.TrimSpace(name))
			}
			if depth < 6 {
				walk(at+" "+name, property, depth+1)
			}
		}
		if items, ok := s["items"]; ok {
			walk(at, items, depth)
		}
	}
	for path, operations := range document["paths"].(map[string]any) {
		for method, operation := range operations.(map[string]any) {
			name, o := strings.ToUpper(method)+" "+path, operation.(map[string]any)
			seen[name] = true
			parameters, _ := o["parameters"].([]any)
			for _, p := range parameters {
				parameter := p.(map[string]any)
				line := name + " ?" + parameter["name"].(string)
				if seen[line] = true; parameter["required"] == true && parameter["in"] != "path" {
					required = append(required, line)
				}
			}
			if body, _ := o["requestBody"].(map[string]any); body["required"] == true {
				required = append(required, name+" takes")
			}
			for what, content := range map[string]any{"takes": o["requestBody"], "gives": o["responses"]} {
				for _, schema := range schemasIn(content) {
					walk(name+" "+what, schema, 0)
				}
			}
		}
	}
	return slices.Collect(maps.Keys(seen)), required
}

// schemasIn finds the schemas of JSON bodies; errors are the same everywhere.
func schemasIn(node any) (list []any) {
	m, _ := node.(map[string]any)
	for name, value := range m {
		if name == "schema" {
			list = append(list, value)
		} else if name != "default" {
			list = append(list, schemasIn(value)...)
		}
	}
	return list
}

// metricLines are the names and types of metrics.
func metricLines(text []byte) (list []string) {
	for line := range strings.Lines(string(text)) {
		if name, found := strings.CutPrefix(line, "# TYPE muster_"); found {
			list = append(list, "muster_"+strings.TrimSpace(name))
		}
	}
	return list
}

// requiredSuffix is in the name of a list with what requests to an API need.
const requiredSuffix = "-required"

// surfaces are all that a release offers by name: the lists in the folder surface.
func surfaces(t *testing.T, s *server, tree string) map[string][]string {
	t.Helper()
	_, metrics := s.port(t).get(t, "/metrics")
	all := map[string][]string{
		"commands": append(surfaceOf(t, s.programs, "muster"), surfaceOf(t, s.programs, "muster-vendor")...),
		"metrics":  metricLines(metrics), "sdks": sdkLines(t, tree),
	}
	apis := map[string]port{"api": s.port(t)}
	apis["activation-api"], apis["customers-api"] = startActivation(t, s.programs, t.TempDir())
	for name, api := range apis {
		_, document := api.get(t, "/api/v1/openapi.json")
		all[name], all[name+requiredSuffix] = apiLines(t, document)
	}
	for name, lines := range all {
		slices.Sort(lines)
		all[name] = slices.Compact(lines)
	}
	return all
}

func recordSurface(t *testing.T, s *server, tree, into string) {
	t.Helper()
	for name, lines := range surfaces(t, s, tree) {
		write(t, filepath.Join(into, name), []byte(strings.Join(lines, "\n")+"\n"))
	}
}

// settingsOf are the settings of "muster serve" that have numbers, durations or truth values,
// with their defaults: a command line that names them all.
func settingsOf(t *testing.T, p programs) (args []string) {
	t.Helper()
	pattern := regexp.MustCompile(`(?m)^ +--([\w-]+) (?:int|uint|uint32|duration|float) .*\(default ([^)\s]+)\)$|^ +--(udp) .*\(default (true)\)$`)
	for _, m := range pattern.FindAllStringSubmatch(p.must(t, p.dir, "muster", "serve", "--help"), -1) {
		args = append(args, "--"+m[1]+m[3]+"="+m[2]+m[4])
	}
	return args
}
