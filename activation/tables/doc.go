// Package tables imports tables of customers and of orders. [Kind.Read] finds the columns, and [NewPlan] decides what
// each row would do. The preview shows that plan, and the import writes it: all rows, or none.
package tables
