package program

import (
	"context"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/client"
	"muster/docs"
	"muster/protocol"
)

// Everyday questions get the section, or the command, that answers them.
func TestHelpAnswers(t *testing.T) {
	password := []string{"LOST PASSWORD", "muster reset-admin", "muster login-link"}
	quota := []string{"120", "the quota is used up"}
	for question, want := range map[string][]string{
		"password": password, "lost password": password, "forgot password": password, "reset": password,
		"cannot log in":             password,
		"port":                      {"PORTS AND FIREWALLS", "listen", "admin"},
		"firewall":                  {"PORTS AND FIREWALLS", "4808"},
		"exit codes":                {"EXIT CODES", "wrong flags or settings", "(Errors of the server)"},
		"seats":                     {"Show the quota of each item", "--show-holders"},
		"license key":               {"PROJECTS AND LICENSE KEYS", "muster key "},
		"move to another machine":   {"THE MACHINE IS REPLACED", "muster restore", "new UUID"},
		"uuid":                      {"WHICH SERVER"},
		"floating":                  {"floating", "concurrent-device"},
		"can't reach the server":    {"THE APPLICATION CAN'T REACH THE SERVER", "muster check"},
		"backup":                    {"Back up a running server"},
		"settings":                  {"SETTINGS", "devices-max"},
		"151":                       {"151", "remedy"},
		"disk full":                 {"WHEN THE DISK IS NEARLY FULL"},
		"tls":                       {"TLS FOR THE PORTAL", "(Remote access, TLS and proxies)"},
		"the server does not start": {"THE SERVER DOES NOT START"},
		"upgrade":                   {"UPGRADE", "take a backup"},
		"listen":                    {"listen", "address for devices"},
		"busy":                      {"busy", "overloaded", "(Errors of the server)"},
		"license refused":           {"THE LICENSE FILE IS REFUSED", "ask your vendor"},
		"renew":                     {"A LICENSE EXPIRES"},
		"renewal":                   {"A LICENSE EXPIRES", "muster import"},
		"license expired":           {"A LICENSE EXPIRES"},
		"cannot connect":            {"THE APPLICATION CAN'T REACH THE SERVER"},
		"machine replaced":          {"THE MACHINE IS REPLACED"},
		"quota exhausted":           {"THE QUOTA IS USED UP"},
		"another pc":                {"OPEN THE PORTAL FROM ANOTHER PC", "48443"},
		"machine size":              {"MACHINE SIZE"},
		"after a leak":              {"AFTER A LEAK"},
		"slot":                      {"slot", "3 minutes"},
		"idle-time":                 {"idle-time", "MUSTER_IDLE_TIME", "15m"},
		"portal":                    {"Let other computers", "muster help operate/portal"},
		"MusterClusterNodeAway":     {"MusterClusterNodeAway", "muster cluster remove"},
		"error 120":                 quota, "LIMIT_EXCEEDED": quota, "MUSTER_LIMIT_EXCEEDED": quota, "MusterError.LimitExceeded": quota,
		"no license server answered (tcp://a:4808): check the network": {"UNREACHABLE", "operate/troubleshooting"},
		"listen tcp :4808: bind: address already in use":               {"address already in use", "stop the program"},
		"autocompletion": {"Commands", "muster completion"},

		"second project":        {"CREATE A SECOND PROJECT", "muster project create"},
		"default project":       {"THE DEFAULT PROJECT", "star"},
		"individuals":           {"SELL TO INDIVIDUALS"},
		"refund":                {"RENEW AND REFUND FROM A SHOP", "--refund"},
		"page renewals":         {"THE PAGE RENEWALS", "muster-vendor renew"},
		"borrowing":             {"LET USERS BORROW A SEAT", "--borrowing=false"},
		"muster_batch_requests": {"muster_batch_requests", "event loop"},
		"daily-trials":          {"--daily-trials", "muster-vendor template set"},
		"keyLink":               {"keyLink", "fingerprint"},
		"namedUser":             {"named user", "Python: user"},
		"MUSTER_LISTEN":         {"listen", ":4808"},
		"drop-in":               {"A DROP-IN", "--url"},
	} {
		var out strings.Builder
		code := Run(t.Context(), append([]string{"help"}, strings.Fields(question)...), &out, &out)
		if code != ExitOK || !strings.HasPrefix(out.String(), want[0]) {
			t.Errorf("%s: exit code %d, want first %q:\n%.300s", question, code, want[0], &out)
			continue
		}
		for _, w := range want {
			if !strings.Contains(out.String(), w) {
				t.Errorf("%s: no %q in\n%s", question, w, &out)
			}
		}
	}
}

func ask(question string) string {
	var out strings.Builder
	Run(context.Background(), append([]string{"help"}, strings.Fields(question)...), &out, &out)
	return out.String()
}

// A refusal leads to its row as the SDKs print it, with and without its number.
func TestHelpOfRefusals(t *testing.T) {
	for code := protocol.Code(1); code < 200; code++ {
		number, text, _ := strings.Cut(code.String(), " ")
		if text == "unknown code" {
			continue
		}
		refusal := &client.Error{Code: code, Item: "1001/seats"}
		for _, printed := range []string{refusal.Error(), refusal.What() + ": " + refusal.Remedy()} {
			if row, _, _ := strings.Cut(ask(printed), "\n"); !slices.Contains(strings.Split(row, ", "), number) {
				t.Errorf("%q leads to %q", printed, row)
			}
		}
	}
}

// Each topic of the list opens its own page, also if a command has a similar name.
func TestListedTopicsOpen(t *testing.T) {
	_, list, _ := strings.Cut(ask(""), "topics too:\n\n")
	for line := range strings.Lines(list) {
		name, title, _ := strings.Cut(strings.TrimSpace(line), " ")
		if answer := ask(name); !strings.HasPrefix(answer, strings.ToUpper(strings.TrimSpace(title))) {
			t.Errorf("%s opens %.60q", name, answer)
		}
	}
	if strings.Count(list, "\n") < 30 || strings.Contains(list, "Moved") || strings.Contains(list, "internals") {
		t.Errorf("the topics are:\n%s", list)
	}
}

// settingRow is a row of the table of settings: names and defaults.
var settingRow = regexp.MustCompile("(?m)^\\| `(.+?)` \\| (?:–|`(.+?)`) \\|")

// The table of settings has the defaults of the flags.
func TestSettingsOfManual(t *testing.T) {
	page, err := fs.ReadFile(docs.Files, "operate/settings.md")
	if err != nil {
		t.Fatal(err)
	}
	table, _, _ := strings.Cut(string(page), "\n## ")
	flags, rows := serveCommand().Flags(), settingRow.FindAllStringSubmatch(table, -1)
	for _, row := range rows {
		defaults := strings.Split(row[2], "`, `")
		for i, name := range strings.Split(row[1], "`, `") {
			want := defaults[min(i, len(defaults)-1)]
			if flag := flags.Lookup(name); flag == nil || strings.Trim(flag.DefValue, "[]") != want {
				t.Errorf("the manual gives %s the default %q; the flag is %+v", name, want, flag)
			}
		}
	}
	if len(rows) < 10 {
		t.Errorf("%d rows", len(rows))
	}
}

var commandText = regexp.MustCompile("(?m)(?:`|^[$#] )muster ([a-z][^`\n|&>]*)")

// Every command of muster that a page names exists, with its flags.
func TestCommandsOfManual(t *testing.T) {
	top, _ := fs.Glob(docs.Files, "*.md")
	below, _ := fs.Glob(docs.Files, "*/*.md")
	for _, name := range slices.DeleteFunc(append(top, below...), func(n string) bool { return n == "install/windows.md" }) {
		page, _ := fs.ReadFile(docs.Files, name)
		if strings.HasPrefix(name, "reference/") && strings.Contains(string(page), " [flags]") {
			continue // generated from the commands themselves
		}
		for _, m := range commandText.FindAllStringSubmatch(string(page), -1) {
			if fault := faultOfCommand(strings.Fields(m[1])); fault != "" {
				t.Errorf("%s: muster %s: %s", name, m[1], fault)
			}
		}
	}
}

func faultOfCommand(words []string) string {
	if words[0] == "help" {
		if answer := ask(strings.Join(words[1:], " ")); strings.Contains(answer, "says nothing") {
			return answer
		}
		return ""
	}
	c, rest, err := Root().Find(words)
	if err != nil || c.HasSubCommands() && len(rest) > 0 {
		return "there is no such command"
	}
	for _, word := range rest {
		if word == "--" { // a program and its own flags follow
			break
		}
		name, _, _ := strings.Cut(word, "=")
		if name, isFlag := strings.CutPrefix(name, "--"); isFlag && name != "help" && c.Flag(name) == nil {
			return "there is no flag --" + name
		}
	}
	return ""
}

func TestMisspelledFlag(t *testing.T) {
	var out strings.Builder
	Run(t.Context(), []string{"serve", "--vendorkey", "a.pub"}, &out, &out)
	if !strings.Contains(out.String(), `did you mean "--vendor-key"?`) {
		t.Error(&out)
	}
}

// A newcomer finds five commands at the top, and every command has its group.
func TestHelpHasGroups(t *testing.T) {
	first := regexp.MustCompile(
		`\[command\]\n\nFirst steps:\n  demo .*\n  rehearse .*\n  serve .*\n  status .*\n  import .*\n  key .*\n\n`)
	for _, args := range [][]string{{}, {"--help"}, {"help"}} {
		var out strings.Builder
		Run(t.Context(), args, &out, &out)
		if !first.MatchString(out.String()) || strings.Contains(out.String(), "Additional Commands") {
			t.Errorf("muster %s does not begin with the first steps, or has a command without a group:\n%s", args, &out)
		}
	}
}
