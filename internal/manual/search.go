package manual

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// words are those of a text in their basic form, sorted, each once.
type words []string

var (
	// sameThing gives one spelling to what people say in several ways.
	sameThing = strings.NewReplacer(
		"can't connect ", "cannot reach ", "cannot connect ", "cannot reach ", "expired", "expire",
		"log in ", "login ", "logs in ", "login ", "sign in ", "login ", "forgotten ", "lost ", "forgot ", "lost ",
		"can't ", "cannot ", "can’t ", "cannot ", "licence", "license", "email", "mail",
		"renewed", "renew", "renewal", "renew", "replaced", "replace", "exhausted", "used up",
		"air gap ", "air-gapped ", "air-gap ", "air-gapped ", "airgap ", "air-gapped ", "air gapped", "air-gapped",
		"rollback", "roll back", "denied", "denial", "load testing", "load test", "metered", "metering",
	)
	// fillers say nothing about a topic.
	fillers = wordsOf("a an and do how i is my of the to what")
)

// joiners hold the parts of a name together, as in "disk-floor".
const joiners = "-_"

// wordsOf are the words of a text that is searched. A name is found as a whole, and by each of its parts.
func wordsOf(text string) words { return sorted(append(split(text, joiners), split(text, "")...)) }

func spelling(text string) string { return sameThing.Replace(strings.ToLower(text) + " ") }

// split cuts a text at everything but letters, digits and the characters of within.
func split(text, within string) (list []string) {
	for word := range strings.FieldsFuncSeq(spelling(text), func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(within, r)
	}) {
		if word = strings.Trim(word, within); word != "" {
			list = append(list, singular(word))
		}
	}
	return list
}

func sorted(list []string) words {
	slices.Sort(list)
	return slices.Compact(list)
}

func singular(word string) string {
	switch {
	case strings.HasSuffix(word, "sses"):
		return strings.TrimSuffix(word, "es")
	case len(word) <= len("tls"), strings.HasSuffix(word, "ss"), word == "https":
		return word
	}
	return strings.TrimSuffix(word, "s")
}

// queryOf are the words that a person asks for, without fillers if there are others.
func queryOf(text string) words {
	all := sorted(split(text, joiners))
	if asked := slices.DeleteFunc(slices.Clone(all), fillers.has); len(asked) > 0 {
		return asked
	}
	return all
}

func (w words) has(word string) bool {
	_, found := slices.BinarySearch(w, word)
	return found
}

// hasBeginning says whether one of the words begins so.
func (w words) hasBeginning(beginning string) bool {
	i, _ := slices.BinarySearch(w, beginning)
	return i < len(w) && strings.HasPrefix(w[i], beginning)
}

// count is for how many of the words a test holds.
func (w words) count(test func(string) bool) (n int) {
	for _, word := range w {
		if test(word) {
			n++
		}
	}
	return n
}

// all says whether there are words, and a test holds for each.
func (w words) all(test func(string) bool) bool { return len(w) > 0 && w.count(test) == len(w) }

// Holds says whether a text has every word of a query, compared as [Manual.Search] does.
func Holds(text, query string) bool { return queryOf(query).all(wordsOf(text).has) }

// Ranks of pages: of several that speak of a topic, the one with the lowest rank counts.
const (
	rankReference = iota + 1 // for those who run a server
	rankGuide
	rankDeveloper
	rankComparison // with other products, whose words mean something else
	rankExample    // its rows describe one license, and no rule
	rankList       // of commands, routes and the like: a page that explains the topic comes first
	rankTutorial
	rankIndex // it only leads to the others
)

// ranks are those of pages, and of the other pages of a folder. The default is rankGuide.
var ranks = map[string]int{
	"operate/settings": rankReference, "operate/projects": rankReference, "operate/backup": rankReference,
	"sell/license-models": rankReference, "reference/errors": rankReference,
	"reference/prometheus-alerts": rankReference,

	"reference/limits": rankGuide, "reference/versions": rankGuide, "reference/license-fields": rankGuide,

	"develop": rankDeveloper, "reference/glossary": rankDeveloper, "reference/sdk-errors": rankDeveloper,

	"start/coming-from-flexnet-or-keygen": rankComparison,

	"start/concepts": rankExample,
	"reference":      rankList,
	"start":          rankTutorial,
	indexPath:        rankIndex,
}

func rankOf(path string) int {
	folder, _, _ := strings.Cut(path, "/")
	return cmp.Or(ranks[path], ranks[folder], rankGuide)
}

// Hit is a section that a search has found.
type Hit struct {
	Page, Title, Anchor string // Page is a path
	PageTitle           string
}

// hitsMax bounds the hits of a search.
const hitsMax = 30

// Search finds the sections that hold every word, those with the words in their title first, and the reference before
// tutorials. Words count as a whole. Only if that finds nothing, their beginnings do: a person may still be typing.
func (m *Manual) Search(query string) []Hit {
	asked := queryOf(query)
	if hits := m.search(asked, words.has); len(hits) > 0 {
		return hits
	}
	return m.search(asked, words.hasBeginning)
}

func (m *Manual) search(asked words, has func(words, string) bool) (hits []Hit) {
	in := func(w words) func(string) bool { return func(word string) bool { return has(w, word) } }
	found := slices.DeleteFunc(slices.Clone(m.sections), func(s *Section) bool { return !asked.all(in(s.words())) })
	titled := func(s *Section) int {
		if rankOf(s.Page.Path) >= rankList {
			return 0
		}
		return asked.count(in(s.titleWords))
	}
	slices.SortStableFunc(found, func(a, b *Section) int { return cmp.Compare(titled(b), titled(a)) })
	for _, s := range found[:min(len(found), hitsMax)] {
		hits = append(hits, Hit{Page: s.Page.Path, Title: s.Title, Anchor: s.Anchor, PageTitle: s.Page.Title})
	}
	return hits
}
