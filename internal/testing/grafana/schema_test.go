package grafana

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/bargauge"
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

const deploy = "../../../deploy/"

func init() {
	schemas := cog.NewRuntime()
	schemas.RegisterDataqueryVariant(prometheus.VariantConfig())
	schemas.RegisterPanelcfgVariant(bargauge.VariantConfig())
	schemas.RegisterPanelcfgVariant(stat.VariantConfig())
	schemas.RegisterPanelcfgVariant(table.VariantConfig())
	schemas.RegisterPanelcfgVariant(timeseries.VariantConfig())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type schema interface {
	UnmarshalJSONStrict([]byte) error
	Validate() error
}

// decode refuses unknown fields, missing ones, and values of a wrong type.
func decode(t *testing.T, value any, into schema) {
	t.Helper()
	data, err := json.Marshal(value)
	check(t, err)
	err = into.UnmarshalJSONStrict(data)
	if err != nil && err.Error() != "" { // for valid data, the library returns an empty list of errors
		t.Fatal(err)
	}
	check(t, json.Unmarshal(data, into)) // the strict reading leaves out the panels
	check(t, into.Validate())
}

func eachDashboard(t *testing.T, test func(*testing.T, json.RawMessage)) {
	paths, _ := filepath.Glob(deploy + "grafana/*.json")
	if len(paths) == 0 {
		t.Fatal("there are no dashboards")
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		check(t, err)
		t.Run(filepath.Base(path), func(t *testing.T) { test(t, data) })
	}
}

// eachPanel checks the dashboards against the schema, and runs a test for each of their panels.
func eachPanel(t *testing.T, test func(*testing.T, *dashboard.Panel)) {
	eachDashboard(t, func(t *testing.T, data json.RawMessage) {
		var d dashboard.Dashboard
		decode(t, data, &d)
		for _, p := range d.Panels {
			t.Run(*p.Panel.Title, func(t *testing.T) { test(t, p.Panel) })
		}
	})
}

func TestSchema(t *testing.T) {
	eachPanel(t, func(t *testing.T, p *dashboard.Panel) {
		_, known := cog.ConfigForPanelcfgVariant(p.Type)
		if !known {
			t.Errorf("no schema is registered for panels of the type %q", p.Type)
		}
		overrides(t, p)
	})
}

// The library is not strict about the field settings when it reads them as part of a panel.
func TestSchemaOfFields(t *testing.T) {
	eachDashboard(t, func(t *testing.T, data json.RawMessage) {
		var d struct{ Panels []struct{ FieldConfig any } }
		check(t, json.Unmarshal(data, &d))
		for _, p := range d.Panels {
			decode(t, p.FieldConfig, &dashboard.FieldConfigSource{})
		}
	})
}

// overrides decodes the settings for single fields, whose types the schema leaves open.
func overrides(t *testing.T, p *dashboard.Panel) (list []schema) {
	for _, o := range p.FieldConfig.Overrides {
		for _, property := range o.Properties {
			value := schemaOf(t, property.Id)
			decode(t, property.Value, value)
			list = append(list, value)
		}
	}
	return list
}

// unit is any text.
type unit string

func (u *unit) UnmarshalJSONStrict(data []byte) error { return json.Unmarshal(data, (*string)(u)) }
func (*unit) Validate() error                         { return nil }

func schemaOf(t *testing.T, property string) schema {
	switch property {
	case "color":
		return &dashboard.FieldColor{}
	case "unit":
		return new(unit)
	case "thresholds":
		return &dashboard.ThresholdsConfig{}
	case "custom.cellOptions":
		return &common.TableCellOptions{}
	}
	t.Fatalf("the override %q has no schema here; add it", property)
	return nil
}
