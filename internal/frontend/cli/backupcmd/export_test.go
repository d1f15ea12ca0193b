package backupcmd

// These names are for the tests that type command lines, which are in an external package.

const MaxOverdueShown = maxOverdueShown

var PointOf = pointOf
