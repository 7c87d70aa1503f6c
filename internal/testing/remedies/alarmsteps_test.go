package remedies

import (
	"crypto/rand"
	"errors"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"muster/admin"
	"muster/internal/problems"
)

// How an operator learns of a lasting problem.

// alarmRules are the expressions of the shipped alarms, by name.
func alarmRules(t *testing.T) map[string]string {
	var file struct {
		Groups []struct {
			Rules []struct{ Alert, Expr string }
		}
	}
	text, err := os.ReadFile("../../../deploy/prometheus/rules.yml")
	if err := errors.Join(err, yaml.Unmarshal(text, &file)); err != nil {
		t.Fatal(err)
	}
	rules := map[string]string{}
	for _, rule := range file.Groups[0].Rules {
		rules[rule.Alert] = rule.Expr
	}
	return rules
}

// alarm fails while Prometheus finds an alarm's expression true for the present metrics.
func alarm(name string) step {
	return func(s *scene) error {
		if _, err := exec.LookPath("promtool"); err != nil {
			s.t.Skip("alerts need promtool (Debian: apt-get install prometheus)")
		}
		expression := alarmRules(s.t)[name]
		test := fmt.Sprintf("tests:\n- interval: 1m\n  promql_expr_test: [{expr: %q, eval_time: 0s}]\n  input_series:\n%s",
			expression, s.series(expression))
		path := filepath.Join(s.t.TempDir(), "test.yml")
		s.must(os.WriteFile(path, []byte(test), 0o600))
		out, err := exec.Command("promtool", "test", "rules", path).CombinedOutput()
		if err == nil {
			return nil
		}
		if !strings.Contains(string(out), "got:") {
			s.t.Fatalf("promtool: %v\n%s", err, out)
		}
		return errors.New(name)
	}
}

var sample = regexp.MustCompile(`(?m)^(\w+)\{?(.*?)\}? (\S+)$`)

// series are the samples that an expression reads, in promtool's form. Its time begins in 1970.
func (s *scene) series(expression string) (list string) {
	for instance, metrics := range s.scrape() {
		for _, m := range sample.FindAllStringSubmatch(metrics, -1) {
			if !strings.Contains(expression, m[1]) {
				continue
			}
			value, _ := strconv.ParseFloat(m[3], 64)
			if strings.HasSuffix(m[1], "_timestamp_seconds") {
				value -= float64(s.vendor.Now().Unix())
			}
			list += fmt.Sprintf("  - {series: '%s{job=\"muster\",instance=\"%d\",%s}', values: '%f'}\n",
				m[1], instance, m[2], value)
		}
	}
	return list
}

func (s *scene) scrape() (all []string) {
	if s.host == nil {
		metrics, err := s.server.Metrics()
		s.must(err)
		return []string{metrics}
	}
	for _, letter := range slices.Sorted(maps.Keys(s.hosts)) {
		metrics, _ := s.hosts[letter].sudo(`curl -sf --oauth2-bearer "$(cat /var/lib/muster/local.token)" ` +
			"http://127.0.0.1:48080/metrics && echo up 1 || echo up 0")
		all = append(all, metrics)
	}
	return all
}

func (s *scene) get(browser *http.Client, address string) string {
	answer, err := browser.Get(address)
	s.must(err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	s.must(err)
	return string(body)
}

// home is the text of the portal's first page.
func (s *scene) home() string {
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar}
	s.must(s.server.Call("PUT", "accounts/admin", map[string]string{"role": "admin", "password": rand.Text()}, nil))
	link, _, err := s.run("login-link")
	s.must(err)
	address, err := url.Parse(link)
	s.must(err)
	answer, err := browser.PostForm(link, address.Query())
	s.must(err)
	answer.Body.Close()
	return html.UnescapeString(s.get(browser, s.server.URL()))
}

// shownEverywhere fails with the warning of "muster status" about a kind of problem. Home, alerts and metrics have to
// agree with it [ACT-3].
func shownEverywhere(kind problems.Kind) step {
	return func(s *scene) error {
		var status admin.Server
		s.must(s.server.Call("GET", "server", nil, &status))
		at := slices.IndexFunc(status.Problems, func(p problems.Lasting) bool { return p.Kind == kind })
		if zero := fmt.Sprintf("muster_problems{kind=%q} 0", kind); strings.Contains(s.scrape()[0], zero) != (at < 0) {
			s.t.Errorf("the metric of %s contradicts the status: %v", kind, status.Problems)
		}
		if at < 0 {
			return nil
		}
		p := status.Problems[at]
		_, warnings, err := s.run("status")
		s.must(err)
		wantWords(s.t, warnings, p.Advice)
		first, _, _ := strings.Cut(p.Advice, ". ")
		wantWords(s.t, s.home(), first[1:]) // it begins with a capital letter there
		if kind != problems.Alerts && kind != problems.Restored {
			s.take("the alert", all(muster("alerts check"), shows("alerts show --json", `(rule|subject)":.?"`+string(kind))))
		}
		return errors.New(p.String())
	}
}
