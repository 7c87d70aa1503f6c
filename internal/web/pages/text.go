package pages

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"image/png"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/boombuler/barcode"
	"github.com/boombuler/barcode/qr"

	"muster/internal/calendar"
	"muster/internal/words"
)

// functions are what templates can call.
func functions() template.FuncMap {
	return template.FuncMap{
		"asset": kept().address, "icon": kept().icon,
		"number": words.Number, "day": Day, "date": words.Date, "iso": iso, "plural": words.Plural,
		"at": At, "query": url.QueryEscape, "join": strings.Join, "list": func(all ...any) []any { return all },
		"sentence": Sentence, "plain": plainText, "label": Label, "default": func(otherwise, text string) string { return cmp.Or(text, otherwise) },
	}
}

// Sentence makes a sentence of a reason that the API gives.
func Sentence(text string) string { return words.Sentence(text) }

// Day is a day in UTC.
func Day(t time.Time) string {
	if t.IsZero() {
		return "–"
	}
	return words.Day(t.UTC())
}

// Moment is a moment in UTC, to the second.
func Moment(t time.Time) string { return momentIn(time.UTC, t) }

func momentIn(zone *time.Location, t time.Time) string {
	if t.IsZero() {
		return "–"
	}
	return words.Second(t.In(zone))
}

// Moment is a moment in the page's time zone, to the second.
func (p *Page) Moment(t time.Time) string { return momentIn(p.zone, t) }

func iso(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// Ago is how long ago a time was, or how far it is: "5 minutes ago", "in 3 days".
func (p *Page) Ago(t time.Time) string {
	if t.IsZero() {
		return "never"
	}
	d := p.now.Unix() - t.Unix()
	switch {
	case d >= 0 && d < 60:
		return "just now"
	case d >= 0:
		return Rough(d) + " ago"
	}
	return "in " + Rough(-d)
}

// Rough is a time that passes in one unit.
func Rough(seconds int64) string {
	switch {
	case seconds >= 2*365*calendar.DaySeconds:
		return words.Plural(seconds/(365*calendar.DaySeconds), "year", "years")
	case seconds >= 90*calendar.DaySeconds:
		return words.Plural(seconds/(30*calendar.DaySeconds), "month", "months")
	case seconds >= 2*calendar.DaySeconds:
		return words.Plural(seconds/calendar.DaySeconds, "day", "days")
	case seconds >= 2*3600:
		return words.Plural(seconds/3600, "hour", "hours")
	case seconds >= 60:
		return words.Plural(seconds/60, "minute", "minutes")
	}
	return words.Plural(seconds, "second", "seconds")
}

// Since is how long a time has lasted.
func (p *Page) Since(t time.Time) string {
	return cmp.Or(words.Length(int64(p.now.Sub(t)/time.Second)), "0 seconds")
}

// Minute is a moment in the page's time zone, to the minute.
func (p *Page) Minute(t time.Time) string { return words.Minute(t.In(p.zone)) }

// Time is a moment with how long ago that was.
func (p *Page) Time(t time.Time) template.HTML {
	if t.IsZero() {
		return "–"
	}
	return template.HTML(fmt.Sprintf(`<time datetime="%s" title="%s %s">%s</time>`, iso(t), p.Moment(t), p.Zone(), p.Ago(t)))
}

// Chart is what the script of a page draws; the numbers are in a table beside it too.
type Chart struct {
	Kind   string      `json:"kind"` // bars (stacked) or line
	Grain  string      `json:"grain"`
	Zone   string      `json:"zone"`  // in which times are shown
	Times  []int64     `json:"times"` // unix seconds
	Series []ChartLine `json:"series"`
	Quota  uint64      `json:"quota,omitempty"` // drawn as a line
	// NotKnown are the indexes of Times that have no values. They are shaded.
	NotKnown []int `json:"notKnown,omitempty"`
}

// ChartLine is a line, or one part of the bars.
type ChartLine struct {
	Name   string   `json:"name"`
	Values []uint64 `json:"values"`
	Color  int      `json:"color"` // of the palette; see [Chart.Add]
}

// chartColors is how many the palette of the script has.
const chartColors = 12

// Add adds a line. The same number gives the same color in all charts, unless another line of this chart has it.
func (c *Chart) Add(name string, number uint32, values []uint64) {
	color := int(number % chartColors)
	taken := func(l ChartLine) bool { return l.Color == color }
	for len(c.Series) < chartColors && slices.ContainsFunc(c.Series, taken) {
		color = (color + 1) % chartColors
	}
	c.Series = append(c.Series, ChartLine{name, values, color})
}

// JSON is the chart as the script reads it.
func (c *Chart) JSON() (string, error) {
	data, err := json.Marshal(c)
	return string(data), err
}

// WordQR is QR for a long word in which case does not matter: capitals need a third less room. It is empty if no QR code
// holds the word.
func WordQR(word string) template.URL {
	picture, _ := QR(strings.ToUpper(word))
	return picture
}

// QR is a text as a QR code, in a picture inside the page.
func QR(text string) (template.URL, error) {
	code, err := qr.Encode(text, qr.L, qr.Auto)
	if err != nil {
		return "", err
	}
	side := code.Bounds().Dx() * 4
	if code, err = barcode.Scale(code, side, side); err != nil {
		return "", err
	}
	var out bytes.Buffer
	if err := png.Encode(&out, code); err != nil {
		return "", err
	}
	return template.URL("data:image/png;base64," + base64.StdEncoding.EncodeToString(out.Bytes())), nil
}
