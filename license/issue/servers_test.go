package issue

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"muster/license"
)

const (
	one = "1124F01D-61BD-9F64-7FA6-477D77F24A7D"
	two = "812830AF-52F7-3160-ADB9-837611A234A7"
)

// Whatever people paste is read. [VEND-3]
func TestParseServers(t *testing.T) {
	for text, want := range map[string][]string{
		one:                                    {one},
		strings.ToLower(one):                   {one},
		"{" + one + "}":                        {one},
		"urn:uuid:" + strings.ToLower(one):     {one},
		"Server UUID:\t" + one + "\r\n":        {one},
		strings.ReplaceAll(one, "-", ""):       {one},
		strings.ReplaceAll(one, "-", " "):      {one},
		strings.ReplaceAll(one, "-", "–"):      {one},
		strings.ReplaceAll(one, "-", "-\n"):    {one},
		"IL24FOID-6IBD-9F64-7FA6-477D77F24A7D": {one},
		"１１24F01D-61BD-9F64-7FA6-477D77F24A7D": {one},
		"Server 2026\n\nName;Kennung\nmain;" + one + "\nstandby;" + two: {one, two},
		one + two:                                                 nil,
		one + ", " + two:                                          {one, two},
		one + "\n" + two + "\n":                                   {one, two},
		"main: " + one + "; standby 2: " + two:                    {one, two},
		strings.ReplaceAll(one+" "+two, "-", ""):                  {one, two},
		"“" + one + "” and “" + two + "”, please":                 {one, two},
		"2026-12-17T12:00:00Z " + one + " for L20261217-AB12CD34": {one},
	} {
		got, err := ParseServers(text)
		var names []string
		for _, u := range got {
			names = append(names, u.String())
		}
		if !slices.Equal(names, want) || (err == nil) != (want != nil) {
			t.Errorf("%q: %v, %v; want %v", text, names, err, want)
		}
	}
}

// What is no UUID is refused with what is wrong with it.
func TestParseServersFaults(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "there is no server UUID here",
		"I do not know":                         "there is no server UUID here",
		one[:35]:                                "has 31 digits; a server UUID has 32: compare the group 477D77F24A7,",
		one[:9] + one[10:]:                      "compare the group 1BD, which has 3 digits instead of 4",
		strings.Replace(one, "F", "G", 1):       `has a "G"`,
		one + "0":                               "has 33 digits",
		"on 2026-12-17T12:00: " + one[:35]:      "has 31 digits",
		"L20261217-AB12CD34":                    "L20261217-AB12CD34 has",
		one + "\n" + one:                        "is named twice",
		one + "\n" + two[:30]:                   two[:30] + " has 26 digits",
		strings.Repeat(one+"\n", 1) + others(5): "these are more than 5 servers",
	} {
		_, err := ParseServers(text)
		var f *Fault
		if !errors.As(err, &f) || f.Field != "ServerUUID" || !strings.Contains(f.Text, want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

// A long text is read once, and no further than to the last server that a license may have.
func TestParseServersLong(t *testing.T) {
	var text strings.Builder
	for i := range 6000 { // as much as a request may hold
		text.WriteString(license.UUID{byte(i), byte(i >> 8), 1}.String() + "\n")
	}
	if _, err := ParseServers(text.String()); err == nil || !strings.Contains(err.Error(), "more than 5") {
		t.Error(err)
	}
}

func others(n int) (text string) {
	for i := range n {
		text += license.UUID{byte(i + 1)}.String() + "\n"
	}
	return text
}

func TestAlike(t *testing.T) {
	a, err := license.ParseUUID(one)
	if err != nil {
		t.Fatal(err)
	}
	b := a
	b[3] ^= 0x20
	if !Alike(a, b) || Alike(a, a) || Alike(a, license.UUID{1}) {
		t.Error("a wrong digit is not seen, or seen where there is none")
	}
}
