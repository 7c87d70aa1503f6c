// Package mailed shows a code as mail, chats, link scanners and tools pass it on, for the tests of its readers.
package mailed

import (
	"bytes"
	"encoding/json"
	"mime/quotedprintable"
	"net/url"
	"strings"
)

// Forms are texts that have the intact code in them, by name.
func Forms(code string) map[string]string {
	broken := func(between string) string { return code[:len(code)/2] + between + code[len(code)/2:] }
	letter := "Hello Zoë,\r\n\r\nhere it is (order 10981, muster 1.0):\r\n" + broken("\r\n") + "\r\nKind regards\r\nAcme Inc"
	inJSON, _ := json.Marshal(map[string]string{"text": letter})
	return map[string]string{
		"label":            "Code: " + code,
		"sentence":         "Please enter " + code + ", then start the program again.",
		"letter":           letter,
		"reply":            "Thanks!\n\nOn Monday, Acme wrote:\n> " + strings.ReplaceAll(letter, "\r\n", "\n> "),
		"twice":            code + "<" + code + ">",
		"Japanese":         "コードは" + code + "です。",
		"Slack":            "*Ann* [10:42]\n```" + code + "```",
		"Markdown":         "**[" + code + "](" + code + ")**",
		"HTML":             `<p class="MsoNormal">Code:&nbsp;<b>` + broken("<wbr>&shy;</b><br />\n<b>") + "</b></p>",
		"quoted-printable": quotedPrintable("Your code:  \r\n" + strings.Repeat("_", 60) + " " + broken(" \r\n") + " \r\nThanks"),
		"JSON":             string(inJSON),
		"variable":         `export LICENSE="` + code + `"  # from the mail`,
		"row of a table":   "10981\tAcme Inc\t" + code + "\t2027-12-31\r\n",
		"terminal":         "\x1b[1;32m" + broken("\x1b[0m\n\x1b[1;32m") + "\x1b[0m\n$ ",
		"without a width":  "\ufeff\u200e" + broken("\u00ad\u200b") + "\u200e",
		"Safe Links":       safeLink(code),
		"two scanners":     "https://www.google.example/url?q=" + url.QueryEscape(safeLink(code)) + "&sa=D",
	}
}

func safeLink(target string) string {
	if !strings.Contains(target, "://") {
		target = "https://licenses.example/device?code=" + target
	}
	return "https://eur01.safelinks.example/?url=" + url.QueryEscape(target) + "&data=05%7C02%7C&reserved=0"
}

func quotedPrintable(text string) string {
	var out bytes.Buffer
	w := quotedprintable.NewWriter(&out)
	w.Write([]byte(text))
	w.Close()
	return out.String()
}
