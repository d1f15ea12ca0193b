package datadir

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestDamageAdvice(t *testing.T) {
	err := fmt.Errorf("open: %w", Damaged("/data/2/MEMBERS", "has %d bytes", 3))
	const what = "/data/2/MEMBERS is damaged: it has 3 bytes"
	if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), what+": keep the directory") {
		t.Errorf("error: %v, want ErrDamaged with the advice to keep the directory", err)
	}
	if got := DamageText(err); got != what {
		t.Errorf("What = %q, want %q", got, what)
	}
	if got := DamageText(ErrLocked); got != ErrLocked.Error() {
		t.Errorf("What of another error = %q", got)
	}
}
