// Package ci tests .ci/runner with small stages in a temporary repository. It also tests that .ci/run
// checks the versions of Node.js and Python. The tests need Linux, bash and git, and are skipped
// without them.
package ci
