package shard

type counter struct{ n, limit int }

func (c *counter) reset() { c.n = 0 }

func (c *counter) full() bool {
	if c.reset(); c.limit == 0 { // want statement
		return true
	}
	if c.n++; c.limit == 1 { // want statement
		return true
	} else if n := c.n; c.limit == 2 { // want statement
		return n > 0
	}
	if c.n++; c.n > c.limit {
		return true
	}
	if n, limit := c.n, c.limit; n > 0 {
		return n == limit
	}
	return false
}
