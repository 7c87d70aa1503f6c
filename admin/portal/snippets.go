package portal

import (
	"encoding/json"
	"slices"
	"strings"
	"text/template"

	"muster/admin"
	"muster/internal/web/pages"
	"muster/license"
)

// snippet is a whole program that uses a license key.
type snippet struct {
	Language string
	Code     string
	Missing  string // what the key lacks for it
}

// sample has the values of a program.
type sample struct {
	LicenseKey string
	VendorKey  string // the one word of the public key file
	Product    string
	Version    uint16 // 0: the item is for all versions
	Module     string // empty for an item without modules, and for a product with add-ons
}

// tutorialSample gives the programs as docs/start/developer.md prints them. The tests of the SDKs run those.
var tutorialSample = sample{LicenseKey: "LICENSE_KEY", VendorKey: "VENDOR_KEY", Product: "Reader", Module: "QR"}

// sampleOf has the values of the item that a project uses first. Without an item, those of the tutorial remain.
func sampleOf(x *pageRequest, licenseKey string, first *itemRow) (s sample, err error) {
	s = tutorialSample
	s.LicenseKey = licenseKey
	if first == nil {
		return s, nil
	}
	s.Product, s.Module = first.Product, ""
	if len(first.Versions) > 0 {
		s.Version = slices.Max(first.Versions)
	}
	needsFeature := first.DependsOn != "" || first.Tokens != nil || slices.Contains(first.Modules, license.NoModule)
	if len(first.Modules) > 0 && !needsFeature {
		s.Module = first.Modules[0]
	}
	s.VendorKey, err = vendorKeyOf(x, first.LicenseID)
	return s, err
}

// vendorKeyOf is the key that has signed a license file, as one word.
func vendorKeyOf(x *pageRequest, licenseID string) (string, error) {
	var file admin.LicenseFile
	if err := x.api.Get(pages.At("license-files", licenseID), &file); err != nil {
		return "", err
	}
	var trusted admin.VendorKeyList
	if err := x.api.Get(pages.At("vendor-keys"), &trusted); err != nil {
		return "", err
	}
	for _, key := range trusted.VendorKeys {
		if _, word, found := strings.Cut(key.File, "\nPublicKey: "); found && key.ID == file.KeyID {
			return strings.TrimSpace(word), nil
		}
	}
	return tutorialSample.VendorKey, nil // the operator has removed the key
}

// snippets are the programs of a project's page.
func snippets(s sample, addresses []string) (all []snippet) {
	byHTTP := slices.ContainsFunc(addresses, func(address string) bool { return strings.HasPrefix(address, "http") })
	for _, p := range programs {
		var code strings.Builder
		if err := p.code.Execute(&code, s); err != nil {
			panic(err) // the templates are fixed, and so is what they read
		}
		one := snippet{Language: p.language, Code: code.String()}
		if p.needsHTTP && !byHTTP {
			one.Missing = "Web pages and Node services need an https or http address in the key, and it has none yet."
		}
		all = append(all, one)
	}
	return all
}

// programs are templates of a sample. {{q …}} is a text in quotation marks.
var programs = []struct {
	language  string
	needsHTTP bool
	code      *template.Template
}{
	{"Python", false, program(`import muster

license_key = {{q .LicenseKey}}
vendor_key = {{q .VendorKey}}

client = muster.start(license_key, vendor_key, {{q .Product}}{{with .Version}}, version={{.}}{{end}})
client.add({{q .Module}}, 3)`)},

	{"Java", false, program(`import muster.client.*;

public class App {
  public static void main(String[] args) {
    String licenseKey = {{q .LicenseKey}};
    String vendorKey = {{q .VendorKey}};
    Client client = Client.start(licenseKey, vendorKey, {{q .Product}}
{{- with .Version}}, new Options().version({{.}}){{end}});
    client.add({{q .Module}}, 3);
  }
}`)},

	{"C#", false, program(`using Muster;

class App
{
    static void Main()
    {
        var licenseKey = {{q .LicenseKey}};
        var vendorKey = {{q .VendorKey}};
        var client = Client.Start(licenseKey, vendorKey, {{q .Product}}
{{- with .Version}}, new Options { Version = {{.}} }{{end}});
        client.Add({{q .Module}}, 3);
    }
}`)},

	{"C", false, program(`#include <muster.h>
#include <stdio.h>

int main(void) {
{{- with .Version}}
  muster_options options = {.struct_size = sizeof options, .version = {{.}}};
{{- end}}
  muster_client client;
  muster_error error = {.struct_size = sizeof error};
  if (muster_start_client({{q .LicenseKey}}, {{q .VendorKey}}, {{q .Product}},
{{- if .Version}} &options{{else}} NULL{{end}}, &client, &error) ||
      muster_add(client, {{q .Module}}, 3, &error)) {
    fprintf(stderr, "%s: %s\n", error.text, error.remedy);
    return 1;
  }
}`)},

	{"C++", false, program(`#include <muster.hpp>

int main() {
  auto licenseKey = {{q .LicenseKey}};
  auto vendorKey = {{q .VendorKey}};
{{- with .Version}}
  muster::Options options;
  options.version = {{.}};
{{- end}}
  auto client = muster::start(licenseKey, vendorKey, {{q .Product}}{{if .Version}}, options{{end}});
  client.add({{q .Module}}, 3);
}`)},

	{"Go", false, program(`package main

import "muster"

func main() {
	app, err := muster.Start({{q .LicenseKey}}, {{q .VendorKey}}, {{q .Product}}
{{- with .Version}}, muster.WithVersion({{.}}){{end}})
	if err != nil {
		panic(err)
	}
	defer app.Close()
	if err := app.Add({{q .Module}}, 3); err != nil {
		panic(err)
	}
}`)},

	{"Node", true, program(`import { start } from "@muster/client";

const licenseKey = {{q .LicenseKey}};
const vendorKey = {{q .VendorKey}};

const client = await start(licenseKey, vendorKey, {{q .Product}}{{with .Version}}, { version: {{.}} }{{end}});
await client.add({{q .Module}}, 3);`)},

	{"Web page", true, program(`<!doctype html>
<script type="module">
  import { start } from "./muster.min.js";

  const licenseKey = {{q .LicenseKey}};
  const vendorKey = {{q .VendorKey}};

  const client = await start(licenseKey, vendorKey, {{q .Product}}{{with .Version}}, { version: {{.}} }{{end}});
  await client.add({{q .Module}}, 3);
  document.body.textContent = "3 scans counted";
</script>`)},
}

func program(text string) *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{"q": quoted}).Parse(text))
}

// quoted is a text as JSON writes it, and all these languages too.
func quoted(text string) string {
	b, err := json.Marshal(text)
	if err != nil {
		panic(err) // no string does that
	}
	return string(b)
}
