// Package apiclients generates a client from each OpenAPI document with oapi-codegen, and calls real servers with
// them. It is a module of its own, so that muster does not depend on the generator:
//
//	go test -C internal/testing/apiclients -count=1
package apiclients

import _ "github.com/oapi-codegen/runtime" // the generated clients need it
