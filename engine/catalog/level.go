package catalog

// Level says which abilities a node of a cluster has: kinds of effects, fields of objects and terms of licenses. Nodes
// announce their level, and use the lowest one in the cluster.
//
// Any commit may be installed, so the meaning of a level never changes. A new ability gets a new level, in the commit
// that adds the ability. [HA-13]
type Level uint8

// The levels. Their numbers are stored.
const (
	// OldestLevel is that of release 1.3. Nodes below it are refused.
	OldestLevel Level = iota + 8
	// LevelHolds has the holds of seats, and the terms Tokens and Undated.
	LevelHolds

	levelsEnd
)

// OwnLevel is the level of this program. No ability is tied to it, because it rises.
const OwnLevel = levelsEnd - 1
