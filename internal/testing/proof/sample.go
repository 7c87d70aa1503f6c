package proof

import (
	"math/rand/v2"
	"slices"
)

// A run with a budget of time, such as CI's, takes a sample of each long sweep, and another one each time.
// A run without a budget takes all of it.

// Size is whole, or sample in a run with a budget of time.
func Size[T any](whole, sample T) T {
	if budget() > 0 {
		return sample
	}
	return whole
}

// Sample returns the numbers below count in their order. With a budget of time, it returns at most n of them.
func Sample(count, n int) []int {
	numbers := rand.Perm(count)[:Size(count, min(n, count))]
	slices.Sort(numbers)
	return numbers
}

// Deal returns the cases to test in each of several variants, such as the pages for each theme: all cases for
// each variant. With a budget of time, each case goes to one variant.
func Deal[T any](cases []T, variants int) [][]T {
	hands := make([][]T, variants)
	for i, place := range rand.Perm(len(cases)) {
		for v := range hands {
			if budget() == 0 || place%variants == v {
				hands[v] = append(hands[v], cases[i])
			}
		}
	}
	return hands
}
