package customer

import "testing"

func TestTemplatesParse(*testing.T) { New(Config{}).site.ParseAll() }
