package benchcmd_test

import (
	"testing"

	"raftbank/lab/fixtures/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
