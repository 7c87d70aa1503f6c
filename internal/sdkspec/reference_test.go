package sdkspec_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const referencePage = "docs/reference/sdks.md"

// declarations says where an SDK declares names. Patterns find them, so that the test needs no other compiler.
type declarations struct {
	files  string // a glob, from the repository's root
	within string // matches the parts of the files to read; "" is everything
	name   string // its group is a name, or several with commas
	except string // names that are not for applications, or that another table has
}

const (
	cHeader   = "cmd/libmuster/muster.h"
	cppHeader = "sdk/c/include/muster.hpp"
	csFiles   = "sdk/dotnet/src/"
	goFiles   = "client/spool/*.go"
	javaFiles = "sdk/java/src/main/java/muster/client/"
	pyFiles   = "sdk/python/src/muster/"
	tsFiles   = "sdk/typescript/src/"

	cppMethod  = `^  (?:\[\[nodiscard\]\] )?\w[^(=\n]* (\w+)\(`
	csMember   = `^        public (?:[^(={\n]* )?(\w+)(?:\(| =>| \{|$)`
	goField    = `^\t([A-Z]\w*) `
	javaMethod = `^  public [^(\n]* (\w+)\(`
	pyMethod   = `^(?:    )?(?:async )?def ([a-z]\w*)`
	tsMethod   = `^  (?:async |get )?(\w+)[(<]`
	tsFunction = `^export (?:async )?(?:function|const) (\w+)`
)

var options = map[string][]declarations{
	"C":   {{cHeader, `^typedef struct muster_options .*?^}`, `^  \w[\w ]* \*?(\w+);`, "struct_size reserved"}},
	"C++": {{cppHeader, `^struct (Options|SeatWait) .*?^}`, `^  \w\S* (\w+(?:, \w+)*)`, "time"}},
	"C#":  {{csFiles + "Options.cs", "", csMember, ""}},
	"Go": {
		{goFiles, `^type (Start)?Options struct.*?^}`, goField, "Use Disk"},
		{goFiles, "", `^func (With\w+)`, ""},
		{"client/*.go", `^type Use struct.*?^}`, goField, ""},
	},
	"Java":   {{javaFiles + "Options.java", "", javaMethod, "toMap fromMap toString"}},
	"Python": {{pyFiles + "_client.py", `^def start\(.*?^\)`, `^    (\w+):`, ""}},
	"TypeScript": {{
		tsFiles + "*.ts", `^export interface (Use|(Start|App|Call|CheckIn)?Options)\s[^{]*\{\n.*?^}`,
		`^  (\w+)\??:`, "use hosted mayMove ofOthers addressesOf releasesAtEnd startChild family home",
	}},
}

var calls = map[string][]declarations{
	"C": {{cHeader, "", `^MUSTER_API [^(]*muster_(\w+)\(`,
		"adder_add adder_add_code adder_flush adder_close feature_valid feature_add feature_close"}},
	"C++": {
		{cppHeader, `^class Client \{.*?^ private:`, cppMethod, ""},
		{cppHeader, `^}  // namespace detail.*`, `^inline \S+ (\w+)\(`, ""},
	},
	"C#": {{csFiles + "Client.cs", "", csMember, ""}},
	"Go": {
		{goFiles, "", `^func \(\w+ \*(?:Spool|App)\) ([A-Z]\w*)`,
			"Briefly End FlushAdders HoldsShortSeat WaitWithin WorksOffline"},
		{goFiles, "", `^func (?:With|([A-Z]\w*))`, "OnMachine"},
	},
	"Java": {{javaFiles + "Client.java", "", javaMethod, "toString"}},
	"Python": {
		{pyFiles + "_client.py", "", pyMethod, ""},
		{pyFiles + "_client.py", "", `^class (Client)\b`, ""},
		{pyFiles + "_check.py", "", pyMethod, ""},
		{pyFiles + "_aio.py", "", `^(?:    )?async def ([a-z]\w*)`, "flush"},
	},
	"TypeScript": {
		{tsFiles + "client.ts", `^export class Client .*?^}`, tsMethod,
			"farewell givesSeatBack takeUnstored refresh wake"},
		{tsFiles + "node.ts", "", tsFunction, ""},
		{tsFiles + "browser.ts", "", tsFunction, ""},
		{tsFiles + "react-native.ts", "", tsFunction, ""},
	},
}

var adderCalls = map[string][]declarations{
	"C":          {{cHeader, "", `^MUSTER_API [^(]*muster_(adder_\w+)\(`, "adder_open"}},
	"C++":        {{cppHeader, `^class Adder \{.*?^ private:`, cppMethod, ""}},
	"C#":         {{csFiles + "Adder.cs", "", csMember, ""}},
	"Go":         {{goFiles, "", `^func \(\w+ \*Adder\) ([A-Z]\w*)`, "Attach"}},
	"Java":       {{javaFiles + "Adder.java", "", javaMethod, ""}},
	"Python":     {{pyFiles + "_adder.py", "", pyMethod, ""}},
	"TypeScript": {{tsFiles + "adder.ts", `^export class Adder .*?^}`, tsMethod, "constructor takeSums"}},
}

var featureCalls = map[string][]declarations{
	"C":          {{cHeader, "", `^MUSTER_API [^(]*muster_(feature_\w+)\(`, "feature_open"}},
	"C++":        {{cppHeader, `^class Feature \{.*?^ private:`, cppMethod, ""}},
	"C#":         {{csFiles + "Feature.cs", "", csMember, ""}},
	"Go":         {{goFiles, "", `^func \(\w+ \*Feature\) ([A-Z]\w*)`, ""}},
	"Java":       {{javaFiles + "Feature.java", "", javaMethod, ""}},
	"Python":     {{pyFiles + "_feature.py", "", pyMethod, ""}},
	"TypeScript": {{tsFiles + "feature.ts", `^export class Feature .*?^}`, tsMethod, "constructor"}},
}

var grantFields = map[string][]declarations{
	"C":          {{cHeader, `^typedef struct muster_grant .*?^}`, `^  \w+ (\w+)`, "struct_size reserved"}},
	"C++":        {{cppHeader, `^struct Grant .*?^}`, `(?:^  [\w:]+(?:<[^>]*>)?|\},) (\w+(?:, \w+)*)`, ""}},
	"C#":         {{csFiles + "Knowledge.cs", `class Grant$.*?^    }`, csMember, ""}},
	"Go":         {{"license/grant.go", `^type Grant struct.*?^}`, goField, "Client Revision Item BootClock Machine"}},
	"Java":       {{javaFiles + "Grant.java", "", `^  public final .* (\w+);`, ""}},
	"Python":     {{pyFiles + "_client.py", `^class Grant:.*?^@`, `^    (\w+):`, ""}},
	"TypeScript": {{tsFiles + "grant.ts", `^export interface Grant .*?^}`, `^  (\w+):`, "machine"}},
}

func TestReferenceHasTheNamesOfEachSDK(t *testing.T) {
	for heading, languages := range map[string]map[string][]declarations{
		"Names of the options": options, "Calls": calls, "Calls of an adder": adderCalls,
		"Calls of a feature": featureCalls, "Fields of a grant": grantFields,
	} {
		for language, places := range languages {
			t.Run(heading+"/"+language, func(t *testing.T) {
				listed := matches("(\\w+)`", strings.Join(column(t, heading, language), " "))
				compareNames(t, listed, declaredNames(t, places))
			})
		}
	}
}

func TestReferenceExplainsEachOption(t *testing.T) {
	named := strings.Join(column(t, "Names of the options", "option"), ", ")
	explained := strings.Join(column(t, "What the options mean", "option"), ", ")
	if named != explained {
		t.Errorf("%s names the options\n%s\nbut explains\n%s", referencePage, named, explained)
	}
}

func compareNames(t *testing.T, listed, declared []string) {
	for _, name := range listed {
		if !slices.Contains(declared, name) {
			t.Errorf("%s lists %s, which the SDK lacks", referencePage, name)
		}
	}
	for _, name := range declared {
		if !slices.ContainsFunc(listed, func(call string) bool { return isFormOf(name, call) }) {
			t.Errorf("the SDK has %s: add it to %s", name, referencePage)
		}
	}
}

// isFormOf also accepts the second forms of C# and C++, which the page describes once for all calls.
func isFormOf(name, call string) bool {
	return name == call || name == call+"Async" || strings.EqualFold(name, "try"+call)
}

func declaredNames(t *testing.T, places []declarations) (names []string) {
	for _, d := range places {
		code := readAll(t, d.files)
		if d.within != "" {
			code = strings.Join(regexp.MustCompile("(?ms)"+d.within).FindAllString(code, -1), "\n")
		}
		excepted := func(name string) bool { return slices.Contains(strings.Fields(d.except), name) }
		names = append(names, slices.DeleteFunc(matches(d.name, code), excepted)...)
	}
	return names
}

func matches(pattern, text string) (names []string) {
	for _, found := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(text, -1) {
		names = append(names, strings.Fields(strings.ReplaceAll(found[1], ",", " "))...)
	}
	return names
}

// column has the cells of one column of the table below a heading.
func column(t *testing.T, heading, title string) (cells []string) {
	_, section, _ := strings.Cut(readAll(t, referencePage), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile(`(?m)^\| (.*) \|$`).FindAllStringSubmatch(section, -1)
	if len(rows) == 0 {
		t.Fatalf("%s has no table below %q", referencePage, heading)
	}
	i := slices.Index(strings.Split(rows[0][1], " | "), title)
	if i < 0 {
		t.Fatalf("the table %q has no column %q", heading, title)
	}
	for _, row := range rows[1:] {
		cells = append(cells, strings.Split(row[1], " | ")[i])
	}
	return cells
}

// readAll joins the files of a glob, without tests.
func readAll(t *testing.T, glob string) string {
	paths, err := filepath.Glob("../../" + glob)
	if len(paths) == 0 {
		t.Fatalf("no file matches %s: %v", glob, err)
	}
	var all strings.Builder
	for _, path := range slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") }) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}
