package portal

import "muster/admin"

// choicesMax is how many choices a field lists.
const choicesMax = 500

// choices are the first of what a field can be set to, and the chosen one.
type choices struct {
	List   []choice
	Chosen string
	More   int // that are left out
}

type choice struct{ Value, Text string }

func choicesOf[T any](all []T, chosen string, of func(*T) choice) choices {
	c := choices{Chosen: chosen}
	for i := range all {
		if one := of(&all[i]); i < choicesMax || one.Value == chosen {
			c.List = append(c.List, one)
		}
	}
	c.More = len(all) - len(c.List)
	return c
}

func itemChoices(items []itemRow, chosen string) choices {
	return choicesOf(items, chosen, func(r *itemRow) choice { return choice{r.Name, r.Title} })
}

func projectChoices(projects []admin.Project, chosen string) choices {
	return choicesOf(projects, chosen, func(p *admin.Project) choice { return choice{p.ID, p.Name} })
}

func wordChoices(words []string, chosen string) choices {
	return choicesOf(words, chosen, func(word *string) choice { return choice{*word, *word} })
}

// cut is the start of a list.
type cut[T any] struct {
	List []T
	More int // that are left out
}

func firstOf[T any](most int, all []T) cut[T] {
	return cut[T]{all[:min(len(all), most)], max(len(all)-most, 0)}
}
