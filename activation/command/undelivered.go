package command

var undeliveredGroup = group{"undelivered", "List and dismiss paid orders that are not delivered", []verb{
	{use: "list", short: "List the orders whose buyers have not got their license, renewal or code",
		method: "GET", path: "undelivered-orders", query: []string{"before", "limit"},
		rows: "orders", columns: []string{"id", "since", "order", "license", "reason"}, optional: []string{"since"}},
	{use: "dismiss ID", short: "Take an order off the list; it is not tried again",
		method: "DELETE", path: "undelivered-orders/%s", asks: askDismiss},
}}
