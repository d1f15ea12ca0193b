// Package internals gives raftbank's own packages the parts of a client.Client that are not public.
//
// A client embeds a Handle. That adds an unexported method of this package to it, which only Of can
// call, and which appears in no documentation. Other modules cannot import this package.
//
// Read first: Of.
package internals
