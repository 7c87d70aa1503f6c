package input_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/spf13/pflag"

	"muster/internal/input"
	"muster/internal/testing/proof"
	"muster/internal/testing/saved"
)

// wide is a text in UTF-16.
func wide(text string, order func(uint16) [2]byte) string {
	var out strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		b := order(unit)
		out.Write(b[:])
	}
	return out.String()
}

func little(u uint16) [2]byte { return [2]byte{byte(u), byte(u >> 8)} }
func big(u uint16) [2]byte    { return [2]byte{byte(u >> 8), byte(u)} }

func TestFilesAsPeopleSaveThem(t *testing.T) {
	for text, read := range map[string]func([]byte) (any, error){
		"grün\n":                      func(data []byte) (any, error) { return input.Secret(data) },
		"data: /srv/büro\nloops: 2\n": func(data []byte) (any, error) { return input.Settings(data) },
		"Name;Note\nKäse;Groß\n": func(data []byte) (any, error) {
			table, err := input.ReadTable(data, layoutOf(10, "name", "note"))
			if err != nil {
				return nil, err
			}
			return []any{len(table.Rows), table.Columns}, nil
		},
		"Käse\nGroß €\n": func(data []byte) (any, error) {
			text, err := input.Text(data)
			return strings.TrimRight(text, "\n"), err
		},
	} {
		t.Run(text, func(t *testing.T) { saved.Check(t, text, read) })
	}
}

func TestFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if _, err := input.File(path, 10); err == nil || !strings.Contains(err.Error(), "there is no such file") {
		t.Error(err)
	}
	for length, ok := range map[int]bool{0: true, 1024: true, 1025: false} {
		if err := os.WriteFile(path, make([]byte, length), 0o600); err != nil {
			t.Fatal(err)
		}
		data, err := input.File(path, 1<<10)
		if (err == nil) != ok || ok && len(data) != length || !ok && !strings.Contains(err.Error(), "more than 1 KiB") {
			t.Errorf("%d bytes: %d are read, %v", length, len(data), err)
		}
	}
}

// A password is the same from every file, and what was sealed with the bytes of such a file
// before can still be opened.
func TestSecret(t *testing.T) {
	for _, data := range []string{
		"grün", "grün\n", "grün\r\nnote", "\ufeffgrün\r\n", wide("\ufeffgrün", little), wide("\ufeffgrün\r\nnote", little),
		wide("\ufeffgrün\n", little), wide("\ufeffgrün\r\n", big), wide("\ufeffgrün\n", big), wide("\ufeffgrün", big),
	} {
		before, _, _ := strings.Cut(data, "\n")
		before = strings.TrimSuffix(before, "\r")
		if got, err := input.SecretLine(strings.NewReader(data)); got != "grün" || err != nil {
			t.Errorf("from a stream, %q: %q, %v", data, got, err)
		}
		if got, _ := input.Secret([]byte(data)); got != "grün" || before != got && !slices.Contains(input.FormerSecrets(got), before) {
			t.Errorf("%q: %q, formerly %q", data, got, before)
		}
	}
	const random = "\x81\x00\x9d\r\xff"
	if got, err := input.Secret([]byte(random)); got != random || err == nil {
		t.Errorf("random bytes: got %q, %v; want them unchanged, and an error", got, err)
	}
}

// A program that writes a password into a pipe need not close it.
func TestSecretFromOpenPipe(t *testing.T) {
	in, out := io.Pipe()
	defer in.Close()
	go func() { _, _ = io.WriteString(out, "grün\n") }()
	if got, err := input.SecretLine(in); got != "grün" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestValues(t *testing.T) {
	whole := func(text string) (any, error) { return input.Whole(text) }
	day := func(text string) (any, error) { return input.Day(text) }
	list := func(text string) (any, error) { return input.List(text) }
	names := func(text string) (any, error) { return input.ListOfNames(text) }
	domain := func(text string) (any, error) { return input.Domain(text), nil }
	for _, c := range []struct {
		read func(string) (any, error)
		text string
		want any // nil: it is refused
	}{
		{whole, "2525 ", uint64(2525)}, {whole, "\u00a07", uint64(7)}, {whole, "0365", uint64(365)},
		{whole, "1,000", uint64(1000)}, {whole, "1.000.000", uint64(1000000)}, {whole, "10\u202f000", uint64(10000)}, {whole, "1,000.000", nil}, {whole, "10,5", nil}, {whole, "4 Server", nil}, {whole, "-1", nil}, {whole, "1e3", nil}, {whole, "", nil},
		{day, "2027-12-31", "2027-12-31"}, {day, " 2027-12-31 ", "2027-12-31"}, {day, "2027-12-31T00:00:00Z", "2027-12-31"}, {day, "2027-12-31T00:00:00.000Z", "2027-12-31"}, {day, "2027-12-31T00:00:00+02:00", nil},
		{day, "2027/12/31", "2027-12-31"}, {day, "31 Dec 2027", "2027-12-31"},
		{day, "31.12.2027", "2027-12-31"}, {day, "12/31/2027", "2027-12-31"}, {day, "31/12/2027", "2027-12-31"}, {day, "5/5/2027", "2027-05-05"},
		{day, "Never", "9999-12-31"}, {day, "01/02/2027", nil}, {day, "2027-02-30", nil}, {day, "tomorrow", nil}, {day, "2027-12-31T10:00:00Z", nil},
		{domain, "Müller.example", "xn--mller-kva.example"}, {domain, "*.müller.example", "*.xn--mller-kva.example"}, {domain, "example.com", "example.com"}, {domain, "a b.example", "a b.example"},
		{list, "a,b", []string{"a", "b"}}, {list, "", []string(nil)}, {list, "a.example.com, b.example.com", []string{"a.example.com", "b.example.com"}},
		{list, `"a,b", c`, []string{"a,b", "c"}}, {list, "a, b\r\nc\n", []string{"a", "b", "c"}}, {list, `a,"b`, nil}, {names, "Sales, EMEA", []string{"Sales, EMEA"}}, {names, "Sales,EMEA", []string{"Sales", "EMEA"}},
		{names, `"a,b",c`, []string{"a,b", "c"}}, {names, "cn=admins,dc=example", nil},
		{names, `"CN=Sales\, EMEA,OU=Groups,DC=x"`, []string{`CN=Sales\, EMEA,OU=Groups,DC=x`}}, {names, `Sales\,EMEA,Admins`, nil},
		{names, `"Admins",cn=c,O=x`, nil}, {names, "team=a,team=b", []string{"team=a", "team=b"}}, {names, "cn=a,cn=b", []string{"cn=a", "cn=b"}},
		{names, `"cn=a,dc=x","dc=y"`, []string{"cn=a,dc=x", "dc=y"}}, {names, "CN=a, OU=b, DC=x", []string{"CN=a, OU=b, DC=x"}}, {names, `CORP\admins,CORP\sales`, []string{`CORP\admins`, `CORP\sales`}}, {names, "", []string(nil)},
	} {
		got, err := c.read(c.text)
		if c.want == nil && err == nil || c.want != nil && (err != nil || !reflect.DeepEqual(got, c.want)) {
			t.Errorf("%q: %v, %v, want %v", c.text, got, err, c.want)
		}
	}
}

// Operating systems take names for a computer that no certificate and no address can have.
func TestHostName(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"licenses", "licenses"}, {"LICENSES-1", "licenses-1"}, {"licenses.example.com.", "licenses.example.com"}, {"*.example.com", "*.example.com"},
		{"BÜRO-PC", "xn--bro-pc-3ya"}, {"büro.example.com", "xn--bro-hoa.example.com"}, {"サーバー", "xn--vckucxgb"}, {"lic_server", "lic_server"}, {"r3---sn", "r3---sn"},
		{"", ""}, {".", ""}, {"büro_pc", ""}, {"my pc", ""}, {"pc\n", "pc"}, {"a..b", ""}, {"-pc", ""}, {"😀", "xn--e28h"}, {"a/b", ""},
	} {
		if got := input.HostName(c.text); got != c.want {
			t.Errorf("%q: %q, want %q", c.text, got, c.want)
		}
	}
}

func TestFlags(t *testing.T) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	days := f.Int("days", 7, "")
	size := f.Uint64("size", 0, "")
	names := f.StringSlice("names", []string{"default"}, "")
	files := f.StringSlice("files", nil, "")
	empty := f.StringSlice("empty", nil, "")
	percents, noPercents := f.UintSlice("percents", nil, ""), f.UintSlice("no-percents", []uint{80}, "")
	input.Names(f, "names")
	input.Flags(f)
	if err := f.Parse([]string{"--days=0365", "--size=0", "--names=Sales, EMEA", "--names=a,b", "--empty=", "--percents=50, 090", "--no-percents="}); err != nil {
		t.Fatal(err)
	}
	if err := input.SetAll(f.Lookup("files"), []string{"a,b", "c"}); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(*percents, []uint{50, 90}) || len(*noPercents) > 0 {
		t.Errorf("%v, %v", *percents, *noPercents)
	}
	if *empty == nil {
		t.Error("an empty list is as none at all")
	}
	if *days != 365 || *size != 0 || !reflect.DeepEqual(*names, []string{"Sales, EMEA", "a", "b"}) || !reflect.DeepEqual(*files, []string{"a,b", "c"}) {
		t.Errorf("%d, %d, %q, %q", *days, *size, *names, *files)
	}
}

func layoutOf(rowsMax int, names ...string) input.Layout {
	l := input.Layout{RowsMax: rowsMax}
	for _, name := range names {
		l.Fields = append(l.Fields, input.Field{Name: name})
	}
	return l
}

func TestReadTable(t *testing.T) {
	const plain = "Name,Note\nKäse,\"Weber, Groß\"\n"
	for name, text := range map[string]string{
		"as it is":            plain,
		"semicolons":          "Name;Note\nKäse;Weber, Groß\n",
		"tabs":                "Name\tNote\nKäse\tWeber, Groß\n",
		"Excel's Unicode":     wide("\ufeffName\tNote\r\nKäse\tWeber, Groß\r\n", little),
		"line ends of a Mac":  strings.ReplaceAll(plain, "\n", "\r"),
		"Excel's first line":  "sep=;\r\nName;Note\r\nKäse;Weber, Groß\r\n",
		"empty rows, columns": "Name,Note,,\nKäse,\"Weber, Groß\",,\n,,,\n,,,\n",
		"title rows":          "Our \"best\" customers, by region, 2026\nAs of;1.12.\n\nName;Note\nKäse;Weber, Groß\n",
		"the header again":    plain + "Name,Note\n",
		"numbered rows":       ";Name;Note\n1;Käse;Weber, Groß\n",
	} {
		table, err := input.ReadTable([]byte(text), layoutOf(10, "name", "note"))
		if err != nil || len(table.Rows) != 1 {
			t.Errorf("%s: %+v, %v", name, table, err)
			continue
		}
		first, _ := table.Rows[0].Cell("name")
		second, _ := table.Rows[0].Cell("note")
		if _, given := table.Rows[0].Cell("other"); first != "Käse" || second != "Weber, Groß" || given {
			t.Errorf("%s: %q, %q, %v", name, first, second, given)
		}
	}
	for text, want := range map[string]string{
		"name\na\nb\nc\n": "line 4: there are more than 2 rows", "name\na,b\n": `line 2: "b" stands in a column without a name`,
		"name\n\"a\n": "a quote is missing", "name\nMÃ¼ller\n": "line 2: \"MÃ¼ller\" was opened in another encoding", "PK\x03\x04": "save the table as CSV",
		"name\nK\xe4se\n": `in Excel, as "CSV UTF-8"`,
	} {
		if table, err := input.ReadTable([]byte(text), layoutOf(2, "name")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %+v, %v, want %q", text, table, err, want)
		}
	}
}

func TestWideRowsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		strings.Repeat(",", 16<<20):                      "line 1: the row is longer than 256 KiB",
		"name\na\n" + strings.Repeat("\"\n\",", 100_000): "line 3: the row is longer than 256 KiB",
		"name\n" + strings.Repeat(",", 1000) + "a":       "line 2: the table has more than 1000 columns",
	} {
		if _, err := input.ReadTable([]byte(text), layoutOf(2, "name")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: %v, want %q", text, err, want)
		}
	}
	if _, err := input.ReadTable([]byte("name\na"+strings.Repeat(",", 16_383)), layoutOf(2, "name")); err != nil {
		t.Errorf("all empty columns of a spreadsheet: %v", err)
	}
}

// What is written to a table comes back, also texts that look like formulas.
func TestGuard(t *testing.T) { // [STAT-2]
	random := rand.New(rand.NewPCG(1, 2))
	letters := []rune("''=+-@aä1 ")
	for range 10_000 {
		text := make([]rune, random.IntN(6))
		for i := range text {
			text[i] = letters[random.IntN(len(letters))]
		}
		want := strings.TrimSpace(string(text))
		guarded := input.Guard(want)
		if guarded != "" && strings.ContainsRune("=+-@", rune(guarded[0])) {
			t.Fatalf("%q is a formula", guarded)
		}
		table, err := input.ReadTable([]byte("a,b\n\""+guarded+"\",x\n"), layoutOf(1, "a"))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := table.Rows[0].Cell("a"); got != want {
			t.Fatalf("%q comes back as %q", want, got)
		}
	}
}

func TestSettings(t *testing.T) {
	got, err := input.Settings([]byte("\ufeffdata: /var/lib/muster # the usual place\r\nloops: 010 #cores\nhosts: [a, 'b,c']\n"))
	want := []input.Setting{
		{Name: "data", Line: 1, Values: []string{"/var/lib/muster"}}, {Name: "loops", Line: 2, Values: []string{"010"}},
		{Name: "hosts", Line: 3, Values: []string{"a", "b,c"}, IsList: true},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	for _, text := range []string{"# nothing\n", "---\n# nothing\n"} {
		if got, err := input.Settings([]byte(text)); len(got) > 0 || err != nil {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{
		"a: 1\na: 2\n": "line 2: a is in line 1 already",
		"some words\n": "name: value", "a: 1\n---\na: 2\n": "second document",
	} {
		if got, err := input.Settings([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %+v, %v, want %q", text, got, err, want)
		}
	}
}

// What is exported for spreadsheets comes back from LibreOffice as it was.
func TestSheetThroughLibreOffice(t *testing.T) {
	proof.Slow(t)
	office, err := exec.LookPath("soffice")
	if err != nil {
		t.Skip("needs LibreOffice Calc (the Debian package libreoffice-calc)")
	}
	cells := []string{"00123", "1E5", "=A1", "+49 30 1", "-10 %", "@home", "'t Hooft", "'quoted'", "Müller", "2026-12-01", "1/2", "12345678901234567", "50", "a \"b\"", "TRUE?",
		"MAR-1", "Dec 5", "May 2027", "Reader 1.5", "(5)", "TRUE", "False", "#N/A", "May", "Err:502"}
	dir := t.TempDir()
	var out bytes.Buffer
	sheet := input.NewSheetWriter(&out, false)
	sheet.Row("text", "number")
	for i, cell := range cells {
		sheet.Row(cell, strconv.Itoa(i))
	}
	if err := errors.Join(sheet.Flush(), os.WriteFile(filepath.Join(dir, "table.csv"), out.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	// 9 is the tab, 34 the quote, 65535 Unicode; 59 is a semicolon, 76 UTF-8.
	convert := exec.Command(office, "-env:UserInstallation=file://"+dir+"/profile", "--headless", "--infilter=Text - txt - csv (StarCalc):9,34,65535,1",
		"--convert-to", "csv:Text - txt - csv (StarCalc):59,34,76", "--outdir", filepath.Join(dir, "out"), filepath.Join(dir, "table.csv"))
	if said, err := convert.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	data, err := os.ReadFile(filepath.Join(dir, "out", "table.csv"))
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"as it was written": out.Bytes(), "from LibreOffice": data} {
		table, err := input.ReadTable(data, layoutOf(100, "text"))
		if err != nil || len(table.Rows) != len(cells) {
			t.Fatalf("%s: %v\n%s", name, err, data)
		}
		for i, want := range cells {
			if got, _ := table.Rows[i].Cell("text"); got != want {
				t.Errorf("%s: %q comes back as %q", name, want, got)
			}
		}
	}
}
