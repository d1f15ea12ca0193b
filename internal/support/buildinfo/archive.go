//go:build !packaged

package buildinfo

// archived is "HASH SECONDS" in a tree made by git archive, which fills it in (see .gitattributes).
const archived = "$Format:%H %ct$"
