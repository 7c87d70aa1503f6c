package web

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"strconv"

	"muster/internal/input"
)

// WriteTable answers with JSON; with CSV for format=csv, which programs read; or with a table
// for Excel and LibreOffice for format=spreadsheet. dates says that these may take dates for
// dates: then the table can't be imported again as it was.
func WriteTable(w http.ResponseWriter, r *http.Request, v any, file string, dates bool, rows func(row func(...string))) error {
	switch format := r.URL.Query().Get("format"); format {
	case "", "json":
		return WriteJSON(w, http.StatusOK, v)
	case "csv":
		w.Header().Set("Content-Type", "text/csv; charset=utf-8")
		w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", file+".csv"))
		out := csv.NewWriter(w)
		rows(func(cells ...string) {
			for i := range cells {
				cells[i] = input.Guard(cells[i])
			}
			_ = out.Write(cells) // an error: the reader went away
		})
		out.Flush()
		return nil
	case "spreadsheet", "spreadsheet-raw": // they differ where the caller words its cells for people
		w.Header().Set("Content-Type", "text/csv; charset=utf-16")
		w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", file+".csv"))
		out := input.NewSheetWriter(w, dates)
		rows(out.Row)
		_ = out.Flush() // an error: the reader went away
		return nil
	default:
		return BadParameter("format", format, "json, csv, spreadsheet or spreadsheet-raw")
	}
}

// BeginJSONLines sets the headers of a file with a JSON value in each line. Its type is plain text: generated Python
// clients refuse application/jsonl, and those of oapi-codegen read it as one value.
func BeginJSONLines(w http.ResponseWriter, file string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", file+".jsonl"))
}

// PageOf reads the parameters of a page; before is 0 when none is given.
func PageOf(r *http.Request, usual, most uint64) (before, limit uint64, err error) {
	number := func(name string, otherwise uint64) uint64 {
		text := r.URL.Query().Get(name)
		if text == "" {
			return otherwise
		}
		n, parseErr := strconv.ParseUint(text, 10, 63)
		if parseErr != nil || n == 0 {
			err = RefuseField(http.StatusBadRequest, "bad-parameter", name, "%s=%q: expected a whole number above 0", name, text)
		}
		return n
	}
	before, limit = number("before", 0), number("limit", usual)
	if err == nil && limit > most {
		err = RefuseField(http.StatusBadRequest, "bad-parameter", "limit", "limit=%d: at most %d are answered at once", limit, most)
	}
	return before, limit, err
}

// CursorOf is where the page before ended; 0: there was none.
func CursorOf(r *http.Request) (uint32, error) {
	text := r.URL.Query().Get("after")
	if text == "" {
		return 0, nil
	}
	after, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0, BadParameter("after", text, "the \"next\" of a page before")
	}
	return uint32(after), nil
}

// WriteDeviceLicense answers with a device license, which browsers save.
func WriteDeviceLicense(w http.ResponseWriter, serial uint32, text string) error {
	w.Header().Set("Content-Disposition", `attachment; filename="device-license-`+strconv.Itoa(int(serial))+`.txt"`)
	return WriteText(w, http.StatusOK, []byte(text+"\n"))
}
