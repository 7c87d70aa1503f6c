package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"muster/internal/input"
	"muster/internal/words"
)

// ReadJSON reads the body into v, strictly: one value, no field that v lacks.
func ReadJSON(r *http.Request, v any) error {
	if err := CheckContentType(r, "application/json"); err != nil {
		return err
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	body = bytes.TrimPrefix(body, []byte("\ufeff"))
	if !utf8.Valid(body) { // package json would put U+FFFD in place of letters
		return badJSON("it is not UTF-8; in PowerShell, send it with -Body ([Text.Encoding]::UTF8.GetBytes($json))")
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return jsonProblem(err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return badJSON("there is something behind the JSON object; send one object")
	}
	return nil
}

func badJSON(format string, args ...any) *Problem {
	return Refuse(http.StatusBadRequest, "bad-json", "the body is not the JSON that this request takes: %s", fmt.Sprintf(format, args...))
}

func jsonProblem(err error) error {
	var wrongType *json.UnmarshalTypeError
	switch {
	case errors.Is(err, io.EOF):
		return badJSON("it is empty; send a JSON object")
	case errors.As(err, &wrongType):
		p := badJSON("%s is a JSON %s where %s is expected", cmp.Or(wrongType.Field, "the whole"), wrongType.Value, jsonWord(wrongType.Type))
		p.Field = wrongType.Field
		return p
	}
	if field, ok := strings.CutPrefix(err.Error(), "json: unknown field "); ok {
		name := strings.Trim(field, `"`)
		return RefuseField(http.StatusBadRequest, "unknown-field", name, "this request has no field %s; %s",
			field, cmp.Or(removedFields[name], "check its spelling"))
	}
	return badJSON("%s", strings.TrimPrefix(err.Error(), "json: "))
}

// removedFields have the advice for fields that requests no longer take.
var removedFields = map[string]string{
	"withPassword": `a new project gets a password, unless you give "noPassword": true`,
	"reset":        "a new password removes the app and the passkeys",
}

// jsonWord is a Go type as somebody who writes JSON knows it.
func jsonWord(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.String:
		return "a string"
	case reflect.Slice:
		return "a list"
	case reflect.Struct:
		return "an object"
	}
	return "a whole number"
}

// Binary is the media type of any file. Some generated clients can send text only under this type.
const Binary = "application/octet-stream"

// CheckContentType refuses a body of another media type than the request takes. Text may come as [Binary].
func CheckContentType(r *http.Request, wanted ...string) error {
	given := r.Header.Get("Content-Type")
	media, _, err := mime.ParseMediaType(given)
	for _, w := range wanted {
		if err == nil && (media == w || media == Binary && strings.HasPrefix(w, "text/")) {
			return nil
		}
	}
	return Refuse(http.StatusUnsupportedMediaType, "unsupported-media-type", "Content-Type %q: send %s", given, words.Joined(wanted, "or"))
}

// ReadText reads a text/plain body.
func ReadText(r *http.Request) ([]byte, error) {
	if err := CheckContentType(r, "text/plain"); err != nil {
		return nil, err
	}
	return io.ReadAll(r.Body)
}

// FormFile reads the field "file" of a browser's form; chosen is false if it has no file. A file of more than
// limit bytes is refused as "too-large", and so is a form that was cut off at the request's limit.
func FormFile(r *http.Request, limit int64) (data []byte, chosen bool, err error) {
	files, err := FormFiles(r, limit, 1)
	if len(files) == 0 {
		return nil, errors.As(err, new(*Problem)), err
	}
	return files[0], true, nil
}

// UploadInMemory is above the limit of each form, so no upload goes into a temporary file.
const UploadInMemory = 32 << 20

// FormFiles is [FormFile] for a field that takes up to most files.
func FormFiles(r *http.Request, limit int64, most int) (files [][]byte, err error) {
	tooLarge := Refuse(http.StatusRequestEntityTooLarge, "too-large",
		"The file is larger than %d MB, which is the limit here. It may be another one than you meant.", limit>>20)
	switch err := r.ParseMultipartForm(UploadInMemory); {
	case errors.As(err, new(*http.MaxBytesError)):
		return nil, tooLarge
	case errors.Is(err, http.ErrNotMultipart):
		return nil, nil
	case err != nil:
		return nil, err
	}
	headers := r.MultipartForm.File["file"]
	if len(headers) > most {
		return nil, RefuseField(http.StatusUnprocessableEntity, "bad-form", "file",
			"These are %d files. Choose at most %d.", len(headers), most)
	}
	for _, header := range headers {
		if header.Size > limit {
			return nil, tooLarge
		}
		file, err := header.Open()
		if err != nil {
			return nil, err
		}
		data, err := io.ReadAll(file)
		if err := errors.Join(err, file.Close()); err != nil {
			return nil, err
		}
		files = append(files, data)
	}
	return files, nil
}

// WriteJSON answers with v.
func WriteJSON(w http.ResponseWriter, status int, v any) error {
	if taker, ok := w.(ValueTaker); ok && taker.TakeValue(v) {
		w.WriteHeader(status)
		return nil
	}
	body, err := EncodeJSON(v)
	if err == nil {
		WriteEncoded(w, status, body)
	}
	return err
}

// EncodeJSON makes the body of an answer.
func EncodeJSON(v any) ([]byte, error) {
	var body bytes.Buffer
	e := json.NewEncoder(&body)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err := e.Encode(v)
	return body.Bytes(), err
}

// WriteEncoded answers with a body from [EncodeJSON].
func WriteEncoded(w http.ResponseWriter, status int, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// ValueTaker is an http.ResponseWriter in the same process. If it takes an answer's value, no JSON is written.
type ValueTaker interface{ TakeValue(v any) bool }

// WriteText answers with plain text.
func WriteText(w http.ResponseWriter, status int, text []byte) error {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	w.WriteHeader(status)
	_, _ = w.Write(text)
	return nil
}

// DurationMax is the longest duration that ParseDuration takes. It keeps the sum of a time and a duration far from overflow.
const DurationMax = 100 * 365 * 24 * time.Hour

// ParseDuration is [input.Duration] for the API, which counts whole seconds from 0 to [DurationMax].
func ParseDuration(s string) (time.Duration, error) {
	d, err := input.Duration(s)
	if err == nil && (d < 0 || d > DurationMax || d%time.Second != 0) {
		return 0, fmt.Errorf("duration %q: expected whole seconds, at most 100 years, such as 90s or 90d", s)
	}
	return d, err
}

// Flag reads a parameter that is true or false; a missing one is false.
func Flag(q url.Values, name string) (bool, error) {
	text := q.Get(name)
	if text != "" && text != "true" && text != "false" {
		return false, BadParameter(name, text, "true or false")
	}
	return text == "true", nil
}
