// Package excerpt shortens the input that error messages repeat, so that the size of a refusal does
// not depend on the size of the request, and hides access tokens in it. Each interface calls it
// where its errors leave the program.
package excerpt
