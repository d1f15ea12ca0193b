package planted

import (
	"embed"
	"io/fs"
	"slices"
	"sync"
)

// Bug is the number of a planted bug.
type Bug uint16

// None means that no bug is planted.
const None Bug = 0

// Info is the declaration of a planted bug.
type Info struct {
	Bug  Bug
	Name string
	What string // the mutation, in one sentence
	// Model names the faulty variants of models/*.pml that have this bug; empty: none.
	Model string
	// Profile is the budget of seeds, followed by flags of raftlab sim; empty: none.
	Profile string
	// Test catches a bug that simulations meet rarely or never, because it needs an exact order of
	// events or only causes a delay. Such a bug needs no profile.
	Test Test
	// Origin is the first line of the declaration.
	Origin Origin
}

// Test names the package test or scenario that catches a bug. The zero value means none.
type Test struct {
	Package string // directory, from the root of the repository
	Run     string // as for go test -run
}

// HasTest reports whether a package test or scenario catches the bug.
func (b Info) HasTest() bool { return b.Test != Test{} }

//go:embed mutations
var embedded embed.FS

// declared returns the bugs of the source from which this program was built.
var declared = sync.OnceValue(func() []Info {
	dir, err := fs.Sub(embedded, "mutations")
	if err != nil {
		panic(err)
	}
	catalog, err := Read(dir)
	if err != nil {
		panic(err)
	}
	return catalog.Bugs
})

// All lists the planted bugs in order of number. It panics if a mutation file is invalid.
func All() []Info { return slices.Clone(declared()) }

// Named returns the bug with the given name, and reports whether it exists.
func Named(name string) (Info, bool) {
	for _, b := range declared() {
		if b.Name == name {
			return b, true
		}
	}
	return Info{}, false
}
