//go:build packaged

package buildinfo

// archived is empty in a package, which has the linker's stamp instead. Otherwise a package built
// from an archive would differ from one built from a clone.
const archived = ""
