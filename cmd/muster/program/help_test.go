package program

import (
	"strings"
	"testing"
)

// Everyday questions get the section, or the command, that answers them.
func TestHelpAnswers(t *testing.T) {
	password := []string{"LOST PASSWORD", "muster reset-admin", "muster login-link"}
	for question, want := range map[string][]string{
		"password": password, "lost password": password, "forgot password": password, "reset": password,
		"cannot log in":             password,
		"port":                      {"PORTS AND FIREWALLS", "listen", "admin"},
		"firewall":                  {"PORTS AND FIREWALLS", "4808"},
		"exit codes":                {"EXIT CODES", "wrong settings", "(Operating a server)"},
		"seats":                     {"SEATS", "muster item seats"},
		"license key":               {"PROJECTS AND LICENSE KEYS", "muster key "},
		"move to another machine":   {"MOVE TO ANOTHER MACHINE", "muster restore", "new UUID"},
		"uuid":                      {"WHICH SERVER"},
		"floating":                  {"floating", "concurrent-device"},
		"can't reach the server":    {"THE APPLICATION CAN'T REACH THE SERVER", "muster check"},
		"backup":                    {"Back up a running server"},
		"settings":                  {"SETTINGS", "(Operating a server)"},
		"151":                       {"151", "remedy"},
		"disk full":                 {"WHEN THE DISK IS NEARLY FULL"},
		"tls":                       {"TLS ON THE ADMIN PORT", "(Operating a server)"},
		"the server does not start": {"THE SERVER DOES NOT START"},
		"upgrade":                   {"UPGRADE", "(Operating a server)"},
		"listen":                    {"listen", "address for devices"},
		"autocompletion":            {"Commands", "muster completion"},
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

func TestMisspelledFlag(t *testing.T) {
	var out strings.Builder
	Run(t.Context(), []string{"serve", "--vendorkey", "a.pub"}, &out, &out)
	if !strings.Contains(out.String(), `did you mean "--vendor-key"?`) {
		t.Error(&out)
	}
}
