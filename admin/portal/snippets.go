package portal

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"text/template"
)

// snippet shows how an application uses a license key.
type snippet struct {
	Language string
	Code     string
	Missing  string // what the key lacks for it
}

// snippets are the examples of a project's page: what examples/ does, with the values of
// the item that is used first, if there is one.
func snippets(first *itemRow, addresses []string) []snippet {
	product, version, modules := "DBR", uint16(1), []string(nil)
	if first != nil {
		product, version = first.Product, slices.Max(append(first.Versions, 1))
		modules = first.Modules[:min(1, len(first.Modules))]
	}
	page := snippet{Language: "TypeScript", Code: typeScript(product, version, modules)}
	byHTTP := func(address string) bool { return strings.HasPrefix(address, "http") }
	if !slices.ContainsFunc(addresses, byHTTP) {
		page.Missing = "Web pages and Node services need an https or http address in the key, and it has none yet."
	}
	s := sample{Product: product, Version: version, Module: strings.Join(modules, "")}
	return slices.Concat([]snippet{{Language: "Go", Code: goCode(product, version, modules)}, page}, nativeSnippets(s))
}

func goCode(product string, version uint16, modules []string) string {
	module, wanted := "", ""
	if len(modules) > 0 {
		module, wanted = modules[0], fmt.Sprintf(", Modules: []string{%q}", modules[0])
	}
	return fmt.Sprintf(`s, err := spool.Open(spool.Options{
	Dir: "license-data", LicenseKey: os.Getenv("LICENSE_KEY"),
	Vendor: ring, // holds the vendor's public key, which is built into the application
	Use:    client.Use{Product: %q, Version: %d%s},
})
if err != nil {
	return err
}
defer s.Close()
if _, err := s.CheckIn(ctx); err != nil {
	return err // its text says what to do
}
// Run renews the grant and sends what is counted; Add returns when that is on disk.
go s.Run(ctx, func(err error) { log.Print(err) })
return s.Add(%q, 3)`, product, version, wanted, module)
}

func typeScript(product string, version uint16, modules []string) string {
	module, wanted := "", ""
	if len(modules) > 0 {
		module, wanted = modules[0], ", modules: ["+quoted(modules[0])+"]"
	}
	return fmt.Sprintf(`import { open } from "@muster/client"; // from a release: npm install ./muster-client-VERSION.tgz

const client = await open({
  licenseKey, // a setting of the application
  vendorKey, // the text of the vendor's public key file, part of the application
  use: { product: %s, version: %d%s },
  // dir: "license-data", // in Node
});
if (!client.valid) await client.checkIn(); // an error says what to do
await client.add(%s, 3); // stored when it returns, and counted once`, quoted(product), version, wanted, quoted(module))
}

// quoted is a text as JSON writes it, and JavaScript and others too.
func quoted(text string) string {
	b, err := json.Marshal(text)
	if err != nil {
		panic(err) // no string does that
	}
	return string(b)
}

// sample is what an example is about. Module is empty for an item without modules.
type sample struct {
	Product string
	Version uint16
	Module  string
}

// nativeCode is the code for the SDKs over libmuster, as docs/sdk shows it. {{q …}} is a text
// in quotation marks, which all these languages write as JSON does.
var nativeCode = []struct {
	language string
	code     *template.Template
}{
	{"C", sampleCode(`muster_options options = {.struct_size = sizeof options};
options.directory = "license-data";
options.license_key = getenv("LICENSE_KEY");
options.vendor_key = VENDOR_KEY; // the text of the vendor's public key file, built into the application
options.product = {{q .Product}};
options.version = {{.Version}};
{{with .Module}}options.modules = {{q .}};
{{end}}
muster_client client;
muster_error error = {.struct_size = sizeof error};
if (muster_open(&options, &client, &error) ||
    (muster_valid(client, NULL) && muster_check_in(client, 0, &error)))
  return fail(&error); // its text and remedy say what to do
muster_start(client, NULL); // renews the grant and sends usage
muster_add(client, {{q .Module}}, 3, &error); // on disk when it returns, and counted once`)},
	{"C++", sampleCode(`muster::Options options;
options.directory = "license-data";
options.licenseKey = std::getenv("LICENSE_KEY");
options.vendorKey = VENDOR_KEY; // the text of the vendor's public key file, built into the application
options.product = {{q .Product}};
options.version = {{.Version}};
{{with .Module}}options.modules = { {{- q .}}};
{{end}}
muster::Client client(options);
if (!client.valid()) client.checkIn(); // an error says what to do
client.start(); // renews the grant and sends usage
client.add({{q .Module}}, 3); // on disk when it returns, and counted once`)},
	{"Python", sampleCode(`import os
import muster

with muster.Client(
    directory="license-data",
    license_key=os.environ["LICENSE_KEY"],
    vendor_key=VENDOR_KEY,  # the text of the vendor's public key file, built into the application
    product={{q .Product}}, version={{.Version}}{{with .Module}}, modules=[{{q .}}]{{end}},
) as client:
    if not client.valid:
        client.check_in()  # an error says what to do
    client.start()  # renews the grant and sends usage
    client.add({{q .Module}}, 3)  # on disk when it returns, and counted once`)},
	{"Java", sampleCode(`Options options = new Options()
    .directory(Path.of("license-data"))
    .licenseKey(System.getenv("LICENSE_KEY"))
    .vendorKey(VENDOR_KEY) // the text of the vendor's public key file, built into the application
    .product({{q .Product}}).version({{.Version}}){{with .Module}}.modules({{q .}}){{end}};
try (Client client = Client.open(options)) {
  if (!client.isValid()) client.checkIn(); // an error says what to do
  client.start(); // renews the grant and sends usage
  client.add({{q .Module}}, 3); // on disk when it returns, and counted once
}`)},
	{"C#", sampleCode(`var options = new Options
{
    Directory = "license-data",
    LicenseKey = Environment.GetEnvironmentVariable("LICENSE_KEY"),
    VendorKey = VendorKey, // the text of the vendor's public key file, built into the application
    Product = {{q .Product}}, Version = {{.Version}}{{with .Module}}, Modules = new[] { {{- ""}} {{q .}} }{{end}}
};
using (var client = new Client(options))
{
    if (!client.IsValid) client.CheckIn(); // an error says what to do
    client.Start(); // renews the grant and sends usage
    client.Add({{q .Module}}, 3); // on disk when it returns, and counted once
}`)},
}

func sampleCode(text string) *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{"q": quoted}).Parse(text))
}

// nativeSnippets are the examples of the SDKs over libmuster.
func nativeSnippets(s sample) (all []snippet) {
	for _, one := range nativeCode {
		var code strings.Builder
		if err := one.code.Execute(&code, s); err != nil {
			panic(err) // the templates are fixed, and so is what they read
		}
		all = append(all, snippet{Language: one.language, Code: code.String()})
	}
	return all
}
