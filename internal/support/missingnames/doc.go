// Package missingnames lets a command or request warn that it has shown accounts by number, because
// their cluster did not supply their names. Such a lookup does not fail its caller, and happens in many
// places, so the client notes it in the context.
//
// Read first: Collect in missingnames.go.
package missingnames
