// Package apiclients generates clients from each OpenAPI document: for Go with oapi-codegen, for Python with
// openapi-python-client, and for Python and Java with openapi-generator. They call real servers through a proxy that
// adds the fields and values of a later version.
//
// It needs Python 3.11, a JDK and Maven. It is a module of its own, so that muster does not depend on a generator:
//
//	go test -C internal/testing/apiclients -count=1
package apiclients

import _ "github.com/oapi-codegen/runtime" // the generated clients need it
