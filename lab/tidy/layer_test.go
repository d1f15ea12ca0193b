package tidy

import (
	"go/ast"
	"slices"
	"strings"
)

// paymentSteps are the steps of a payment that package bank takes for every frontend. A frontend that
// took one itself would have a recipe of its own, and recipes drift apart.
var paymentSteps = []string{"RefuseMissing", "ConfirmRefusals", "RestoreNotes", "Gateway"}

// layer reports each use of those names in a frontend.
func (t *tree) layer(f *file) {
	if f.test || !strings.HasPrefix(f.dir, "internal/frontend/") {
		return
	}
	ast.Inspect(f.File, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok && slices.Contains(paymentSteps, s.Sel.Name) {
			t.say(s.Sel.Pos(), "layer", "a frontend must not use %s; call internal/bank", s.Sel.Name)
		}
		return true
	})
}
