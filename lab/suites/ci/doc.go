// Package ci tests .ci/runner with small stages in a temporary repository. The tests need Linux, bash
// and git, and are skipped without them.
package ci
