package checkcmd_test

import (
	"testing"

	"raftbank/lab/fixtures/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func TestGolden(t *testing.T) { clitest.Golden(t) }
