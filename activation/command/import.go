package command

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/spf13/cobra"

	"muster/activation/api"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/words"
)

// tables say what the rows of an import are, by the group of commands that has one.
var tables = map[string]string{"customer": "customers", "entitlement": "orders, also with new customers"}

// tableImport is the command that sends a table. It is no verb: its request is no JSON.
type tableImport struct {
	connection
	group   string
	preview bool
}

func importCommand(group, what string, began func()) *cobra.Command {
	t := &tableImport{group: group}
	c := &cobra.Command{Use: "import FILE|-", Short: "Import a CSV table of " + what, Args: cobra.ExactArgs(1)}
	c.RunE = func(c *cobra.Command, args []string) error {
		began()
		t.DataGiven = c.Flags().Changed("data")
		return t.run(c, args[0])
	}
	f := c.Flags()
	f.BoolVar(&t.preview, "preview", false, "only show each row as it would be imported")
	f.String("header", "", "line of the titles, or none (default: it is looked for)")
	f.String("columns", "", "field of each column, such as name,,contacts (default: by the titles)")
	t.addFlags(f)
	return c
}

var errRefusedRows = errors.New("the table can't be imported as it is; see the lines above")

func (t *tableImport) run(c *cobra.Command, file string) error {
	var done api.Imported
	answer, err := t.send(c, file, &done)
	if err != nil {
		return err
	}
	if t.json {
		_, err = c.OutOrStdout().Write(answer)
	} else {
		err = t.print(c.OutOrStdout(), &done)
	}
	if err == nil && done.Refused+len(done.Doubts) > 0 {
		return errRefusedRows
	}
	return err
}

func (t *tableImport) send(c *cobra.Command, file string, done *api.Imported) (json.RawMessage, error) {
	table, err := input.FileOrStdin(file, c.InOrStdin(), api.ImportMax)
	if err != nil {
		return nil, err
	}
	client, err := server.Connect(c.Context(), t.Flags)
	if err != nil {
		return nil, err
	}
	client.WaitFor(api.ImportTimeMax)
	path := remote.Path(t.group+"-import") + remote.Query(c.Flags(), "header", "columns")
	if t.preview {
		path += "&dryRun=yes"
	}
	err = client.Send(c.Context(), http.MethodPost, path, "text/csv", table, done)
	return client.Raw, err
}

func (t *tableImport) print(out io.Writer, done *api.Imported) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	outcome := "imported"
	if t.preview {
		outcome = "nothing is imported yet"
		printColumns(w, done.Columns)
		printPlanned(w, done.List, t.group == "entitlement")
	} else if len(done.Unused) > 0 {
		printCells(w, "columns that are not used: "+strings.Join(done.Unused, ", "))
	}
	for _, line := range done.Skipped {
		printCells(w, fmt.Sprintf("line %d is skipped as a total or footer: %s", line.Line, line.Text))
	}
	for _, doubt := range done.Doubts {
		printCells(w, doubt+", or give --columns")
	}
	fmt.Fprintf(w, "%s: %s, %d new, %d changed, %d unchanged, %d refused\n",
		outcome, words.Plural(done.Rows, "row", "rows"), done.New, done.Changed, done.Unchanged, done.Refused)
	return w.Flush()
}

func printColumns(w io.Writer, columns []api.ImportedColumn) {
	printCells(w, "COLUMN", "FIELD", "EXAMPLE")
	for i, c := range columns {
		printCells(w, input.Column(c).Name(i), cmp.Or(c.Field, "(not used)"), c.Example)
	}
	fmt.Fprintln(w)
}

func printPlanned(w io.Writer, rows []api.ImportedRow, orders bool) {
	titles := []string{"LINE", "CUSTOMER", "NUMBER", "MAIL TO"}
	if orders {
		titles = append(titles, "ARTICLE", "QUANTITY", "FIRST DAY", "LAST DAY")
	}
	printCells(w, append(titles, "STATE", "DETAIL")...)
	for _, r := range rows {
		cells := []string{fmt.Sprint(r.Line), r.Name, cmp.Or(r.Organization, "-"), strings.Join(r.Contacts, ", ")}
		if sale := cmp.Or(r.Sale, &api.ImportedSale{}); orders {
			cells = append(cells, sale.Template, sale.Quantity, sale.FirstDay, sale.LastDay)
		}
		printCells(w, append(cells, string(r.State), r.Reason())...)
	}
	fmt.Fprintln(w)
}

// printCells prints a line of a table. Control characters in a cell would break the table, or command the terminal.
func printCells(w io.Writer, cells ...string) {
	for i, cell := range cells {
		cells[i] = strings.Join(strings.FieldsFunc(cell, unicode.IsControl), " ")
	}
	fmt.Fprintln(w, strings.Join(cells, "\t"))
}
