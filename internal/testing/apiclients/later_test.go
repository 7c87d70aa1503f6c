package apiclients

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strconv"
	"strings"
	"testing"
)

type object = map[string]any

// laterServer saves the document of a server, and returns the address of a proxy that answers like a later version:
// each object has a new field, and each string with a list of values has a new value.
func laterServer(t *testing.T, address, file string) string {
	document := saveDocument(t, address, file)
	target, err := url.Parse(address)
	must(t, err)
	mux := http.NewServeMux()
	for path, operations := range child(document, "paths") {
		for method, operation := range operations.(object) {
			proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
			proxy.ModifyResponse = func(r *http.Response) error { return extendAnswer(document, operation, r) }
			mux.Handle(strings.ToUpper(method)+" "+path, proxy)
		}
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func saveDocument(t *testing.T, address, file string) (document object) {
	answer, err := http.Get(address + "/api/v1/openapi.json")
	must(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	must(t, err)
	must(t, os.WriteFile(file, text, 0o600))
	must(t, json.Unmarshal(text, &document))
	return document
}

// child returns the object at a path, or nil.
func child(value any, path ...string) object {
	o, _ := value.(object)
	for _, name := range path {
		o, _ = o[name].(object)
	}
	return o
}

func extendAnswer(document object, operation any, r *http.Response) error {
	if r.Header.Get("Content-Type") != "application/json" {
		return nil
	}
	defer r.Body.Close()
	var value any
	decoder := json.NewDecoder(r.Body)
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		return err
	}
	schema := child(operation, "responses", strconv.Itoa(r.StatusCode), "content", "application/json", "schema")
	text, err := json.Marshal(extend(document, schema, value))
	r.Body = io.NopCloser(bytes.NewReader(text))
	r.Header.Set("Content-Length", strconv.Itoa(len(text)))
	return err
}

func extend(document, schema object, value any) any {
	if ref, ok := schema["$ref"].(string); ok {
		schema = child(document, strings.Split(ref, "/")[1:]...)
	}
	switch v := value.(type) {
	case string:
		if schema["enum"] != nil || schema["x-extensible-enum"] != nil {
			return "later-value"
		}
	case []any:
		for i := range v {
			v[i] = extend(document, child(schema, "items"), v[i])
		}
	case object:
		for name := range v {
			v[name] = extend(document, child(schema, "properties", name), v[name])
		}
		if schema["properties"] != nil {
			v["addedLater"] = object{"list": []int{1}}
		}
	}
	return value
}
