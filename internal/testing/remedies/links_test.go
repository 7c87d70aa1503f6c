package remedies

var linkRows = []row{{
	name: "staff give half a link", hosted: true, try: staff("links set --shop example.com"),
	advice: remedies{
		"https://example.com/shop": staff("links set --shop https://example.com/shop"),
		"mailto:shop@example.com":  staff("links set --shop mailto:shop@example.com"),
	},
	then: staff("links show"),
}}
