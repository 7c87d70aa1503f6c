package grafana

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
)

// By default, Grafana shows every value below 80 in green, and others in red.
func TestNoDefaultColors(t *testing.T) {
	eachPanel(t, func(t *testing.T, p *dashboard.Panel) {
		d := p.FieldConfig.Defaults
		if d.Color == nil || d.Color.Mode == dashboard.FieldColorModeIdThresholds && d.Thresholds == nil {
			t.Error("it has Grafana's default colors; set thresholds, a palette or a fixed color")
		}
	})
}

// With a range query, a panel shows the last value of a server that has been down for hours.
func TestSingleValuesAreCurrent(t *testing.T) {
	eachPanel(t, func(t *testing.T, p *dashboard.Panel) {
		for _, target := range p.Targets {
			query := target.(*prometheus.Dataquery)
			if p.Type != "timeseries" && !orZero(query.Instant) {
				t.Errorf("%s is no instant query", query.Expr)
			}
		}
	})
}

// A panel whose description names an alarm has the color of its severity, from the alarm's threshold on.
func TestColorsOfAlarms(t *testing.T) {
	eachPanel(t, func(t *testing.T, p *dashboard.Panel) {
		for _, name := range alarmName.FindAllString(orZero(p.Description), -1) {
			a := readAlarm(t, name)
			if !slices.ContainsFunc(steps(t, p), a.shownBy) {
				t.Errorf("no threshold fits the alert %s, %+v", name, a)
			}
		}
	})
}

func steps(t *testing.T, p *dashboard.Panel) []dashboard.Threshold {
	list := orZero(p.FieldConfig.Defaults.Thresholds).Steps
	for _, o := range overrides(t, p) {
		if thresholds, ok := o.(*dashboard.ThresholdsConfig); ok {
			list = append(list, thresholds.Steps...)
		}
	}
	return list
}

var (
	alarmName      = regexp.MustCompile(`Muster[A-Z]\w+`)
	alarmRule      = regexp.MustCompile(`expr: .*?(?: >=? ([\d.]+))?\n(?s:.*?)severity: (\w+)`)
	severityColors = map[string]string{"critical": "red", "warning": "orange", "info": "blue"}
)

type alarm struct {
	color     string
	threshold float64 // 0 unless its expression ends with one
}

func readAlarm(t *testing.T, name string) alarm {
	rules, err := os.ReadFile(deploy + "prometheus/rules.yml")
	check(t, err)
	_, rule, _ := strings.Cut(string(rules), "alert: "+name+"\n")
	found := alarmRule.FindStringSubmatch(rule)
	if found == nil {
		t.Fatalf("rules.yml has no alert %s", name)
	}
	threshold, _ := strconv.ParseFloat(found[1], 64)
	return alarm{severityColors[found[2]], threshold}
}

func (a alarm) shownBy(step dashboard.Threshold) bool {
	return step.Color == a.color && (a.threshold == 0 || a.threshold == orZero(step.Value))
}

func orZero[T any](optional *T) (value T) {
	if optional == nil {
		return value
	}
	return *optional
}
