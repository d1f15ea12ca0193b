package internals

// Handle carries a value that only Of can read.
type Handle[T any] struct{ value T }

// NewHandle returns the handle of a value.
func NewHandle[T any](value T) Handle[T] { return Handle[T]{value} }

func (h Handle[T]) internals() T { return h.value }

// Of returns the value of the Handle that c embeds.
func Of[T any](c interface{ internals() T }) T { return c.internals() }
