package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"muster/activation/api"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/terminal"
	"muster/internal/words"
)

// tables say what the rows of an import are, by the group of commands that has one.
var tables = map[string]string{"customer": "customers", licenseGroup: "orders, also with new customers"}

// tableImport is the command that sends a table. It is no verb: its request is no JSON.
type tableImport struct {
	connection
	group   string
	preview bool
	noMail  bool
}

func importCommand(group, what string, began func()) *cobra.Command {
	t := &tableImport{group: group}
	c := &cobra.Command{Use: "import FILE|-", Short: "Import a CSV table of " + what, Args: cobra.ExactArgs(1)}
	c.RunE = func(c *cobra.Command, args []string) error {
		began()
		return t.run(c, args[0])
	}
	f := c.Flags()
	f.BoolVar(&t.preview, "preview", false, "show each row as it would be imported, and change nothing")
	f.String("header", "", "line of the titles, or none (default: it is looked for)")
	f.String("columns", "", columnsHelp(group))
	if group == licenseGroup {
		f.BoolVar(&t.noMail, "no-mail", false, "send no activation codes to the customers")
	}
	t.addFlags(f)
	return cli.Asks(c, "first")
}

var errRefusedRows = errors.New("the table can't be imported as it is; see the lines above")

func (t *tableImport) run(c *cobra.Command, file string) error {
	table, err := input.FileOrStdin(file, c.InOrStdin(), api.ImportMax)
	if err != nil {
		return err
	}
	client, err := t.connect(c)
	if err != nil {
		return err
	}
	client.WaitFor(api.ImportTimeMax)
	if !t.preview && !cli.Yes(c) {
		preview := *t
		preview.preview, preview.json = true, false
		if err := preview.show(c, client, table, c.ErrOrStderr()); err != nil {
			return err
		}
		if err := cli.Confirm(c, "Import this table?"); err != nil {
			return err
		}
	}
	return t.show(c, client, table, c.OutOrStdout())
}

// show sends the table, and prints the answer.
func (t *tableImport) show(c *cobra.Command, client *remote.Client, table []byte, out io.Writer) error {
	var done api.Imported
	err := client.Send(c.Context(), http.MethodPost, t.path(c), "text/csv", table, &done)
	if err != nil {
		return err
	}
	if t.json {
		_, err = out.Write(client.Raw)
	} else {
		err = t.print(out, &done)
	}
	if err == nil && done.Refused+len(done.Doubts) > 0 {
		return errRefusedRows
	}
	return err
}

func (t *tableImport) path(c *cobra.Command) string {
	route := "customer-import"
	if t.group == licenseGroup {
		route = "entitlement-import"
	}
	path := remote.Path(route) + remote.Query(c.Flags(), "header", "columns")
	if t.preview {
		path += "&dryRun=yes"
	}
	if t.noMail {
		path += "&noMail=yes"
	}
	return path
}

func (t *tableImport) print(out io.Writer, done *api.Imported) error {
	w := terminal.NewTable(out)
	w.Optional = []string{"FIRST DAY", "NUMBER", "QUANTITY", "MAIL TO"}
	outcome := "imported"
	if t.preview {
		outcome = "nothing is imported yet"
		printColumns(w, done.Columns)
		printPlanned(w, done.List, t.group == licenseGroup)
	} else if len(done.Unused) > 0 {
		printCells(w, "columns that are not used: "+strings.Join(done.Unused, ", "))
	}
	for _, line := range done.Skipped {
		printCells(w, fmt.Sprintf("line %d is skipped as a total or footer: %s", line.Line, line.Text))
	}
	for _, doubt := range done.Doubts {
		printCells(w, doubt+", or give --columns")
	}
	if t.group == licenseGroup {
		t.printSales(w, done)
	}
	fmt.Fprintf(w, "%s: %s, %d new, %d changed, %d unchanged, %d refused\n",
		outcome, words.Plural(done.Rows, "row", "rows"), done.New, done.Changed, done.Unchanged, done.Refused)
	return w.Flush()
}

// printSales says what is left out, and how many mails go out.
func (t *tableImport) printSales(w io.Writer, done *api.Imported) {
	for _, warning := range done.Warnings {
		printCells(w, "warning: "+warning)
	}
	if done.Unpaid > 0 {
		printCells(w, words.Plural(done.Unpaid, "unpaid or refunded row is", "unpaid or refunded rows are")+" not sold")
	}
	switch {
	case done.Refused > 0: // the number is not known
	case t.preview && done.Mails > 0:
		printCells(w, done.MailNote()+"; --no-mail sends none")
	default:
		printCells(w, done.MailNote())
	}
}

func printColumns(w io.Writer, columns []api.ImportedColumn) {
	printCells(w, "COLUMN", "FIELD", "EXAMPLE")
	for i, c := range columns {
		printCells(w, input.Column(c).Name(i), cmp.Or(c.Field, "(not used)"), c.Example)
	}
	fmt.Fprintln(w)
}

// columnsHelp explains the flag --columns, with the names of all fields.
func columnsHelp(group string) string {
	fields, example := api.CustomerFields, "name,,contacts"
	if group == licenseGroup {
		fields, example = api.OrderFields, "order,,contacts,template"
	}
	var names []string
	for _, f := range fields {
		names = append(names, f.Name)
	}
	return "field of each column, such as " + example + " (default: by the titles). Fields: " + strings.Join(names, ", ")
}

func printPlanned(w io.Writer, rows []api.ImportedRow, orders bool) {
	titles := []string{"LINE", "CUSTOMER", "NUMBER", "MAIL TO"}
	if orders {
		titles = append(titles, "ARTICLE", "QUANTITY", "FIRST DAY", "LAST DAY")
	}
	printCells(w, append(titles, "STATE", "DETAIL")...)
	someMails := slices.ContainsFunc(rows, func(r api.ImportedRow) bool { return r.Mails > 0 })
	for _, r := range rows {
		cells := []string{fmt.Sprint(r.Line), r.Name, cmp.Or(r.Organization, "-"), strings.Join(r.Contacts, ", ")}
		if sale := cmp.Or(r.Sale, &api.ImportedSale{}); orders {
			if r.State == api.RowNew && r.Mails == 0 && someMails {
				cells[3] = "-"
			}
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
