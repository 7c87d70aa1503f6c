package client

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"muster/protocol"
)

var update = flag.Bool("update", false, "write the texts of the TypeScript and Java SDKs anew")

const generated = "// Written by \"go test ./client -run TextsOfSDKs -update\" from client/errors.go. Do not edit.\n"

// textFiles are the texts of refusals as source code: a head, a row for each code and cause, and an end with
// the texts for unknown codes and for the next period.
var textFiles = []struct{ path, head, row, end string }{{
	path: "../sdk/typescript/src/texts.ts",
	head: `
/** What each refusal means, and what a person can do next. The key is the code, plus 100,000 times the cause. */
export const TEXTS: Record<number, [what: string, remedy: string]> = {
`,
	row: "  %d: [%q, %q],\n",
	end: "};\n\nexport const UNKNOWN: [what: string, remedy: string] = [%q, %q];\n" +
		"export const NEXT_PERIOD: [what: string, remedy: string] = [%q, %q];\n",
}, {
	path: "../sdk/java/src/main/java/muster/client/internal/Refusals.java",
	head: `package muster.client.internal;

/** What each refusal means, and what a person can do next. The key is the code, plus 100,000 times the cause. */
final class Refusals {
  private Refusals() {}

  static String[] of(int key) {
    switch (key) {
`,
	row: "      case %d: return new String[] {%q,\n        %q};\n",
	end: "      default: return UNKNOWN;\n    }\n  }\n\n  static final String[] UNKNOWN = {%q, %q};\n" +
		"  static final String[] NEXT_PERIOD = {%q, %q};\n}\n",
}}

// TestTextsOfSDKs: the texts of all SDKs are those of this package. C, C++, Python and C# get them from
// libmuster, TypeScript and Java from files that are written here.
func TestTextsOfSDKs(t *testing.T) {
	for _, file := range textFiles {
		var b strings.Builder
		b.WriteString(generated + file.head)
		for _, code := range slices.Sorted(maps.Keys(texts)) {
			fmt.Fprintf(&b, file.row, uint16(code), texts[code].what, texts[code].remedy)
		}
		for _, key := range slices.Sorted(maps.Keys(causeTexts)) {
			fmt.Fprintf(&b, file.row, key, causeTexts[key].what, causeTexts[key].remedy)
		}
		unknown := (&Error{Code: protocol.OK}).text()
		fmt.Fprintf(&b, file.end, unknown.what, unknown.remedy, nextPeriod.what, nextPeriod.remedy)
		if *update {
			if err := os.WriteFile(file.path, []byte(b.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if written, err := os.ReadFile(file.path); err != nil || string(written) != b.String() {
			t.Errorf("%s is not up to date (%v): run go test ./client -run TextsOfSDKs -update", file.path, err)
		}
	}
}
