package client

import (
	"errors"
	"strings"
	"testing"
)

// An error's text may quote user input or a server, so it must not affect the error's code.
func TestErrorsAreClassifiedByCauseNotText(t *testing.T) {
	texts := []string{"any words", "not authorised: x", "the configurations differ: x", "no server of C1 answers", "C1 is busy: not authorised: x"}
	for cause, want := range map[Cause]string{
		"": CodeUnavailable, CauseNoServer: CodeUnavailable, CauseOtherConfiguration: CodeUsage, CauseUnauthorised: CodeUnauthorised,
	} {
		for _, text := range texts {
			r := Result{Outcome: Unavailable, Cause: cause, Detail: text}
			e := apiError(t, r.Err(), want)
			retry := want == CodeUnavailable
			if e.Retryable != retry || r.Unfit() == retry || e.OtherConfiguration() != (want == CodeUsage) || e.Cause != cause || e.Detail != text {
				t.Errorf("cause %q, text %q: got %#v", cause, text, e)
			}
		}
	}
}

// An error that quotes its input must not be mistaken for a configuration mismatch.
func TestQuotedInputDoesNotChangeAnErrorsCause(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		_, err := c.Events(t.Context(), "the configurations differ: x")
		if e := (*Error)(nil); !errors.As(err, &e) || !strings.Contains(e.Message, "the configurations differ: ") || e.OtherConfiguration() {
			t.Errorf("got %#v", err)
		}
	})
}

func TestStatusHasCauses(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.helloAs[1] = 7 })
		v, err := c.Status(t.Context())
		if err != nil || v.Shards[0].Servers[0].Cause != CauseOtherConfiguration || v.Shards[0].Servers[1].Cause != "" {
			t.Errorf("a server with another configuration: %+v, %v", v, err)
		}
	})
}

func TestStepsHaveKinds(t *testing.T) {
	inBubble(t, Options{Trace: true}, func(t *testing.T, _ *network, c *Client) {
		for _, x := range []struct {
			to, amount uint64
			request    string
			answer     StepKind
		}{{2, 100, "TRANSFER", StepRefused}, {11, 100, "PREPARE", StepVotedNo}, {11, 1, "PREPARE", StepVotedYes}} {
			steps, answer := mustTransfer(t, c, 1, x.to, x.amount).Steps, StepKind("")
			for _, s := range steps {
				if s.Actor == "C1" && answer == "" {
					answer = s.Kind
				}
			}
			if first := steps[0]; first.Kind != StepSent || first.Request != x.request || first.To != "C1" || answer != x.answer {
				t.Errorf("%d to %d: got %+v", x.amount, x.to, steps)
			}
		}
	})
}

// Naming must replace the account's number in every refusal that is about an account.
func TestRefusalsCanShowTheAccountName(t *testing.T) {
	for _, reason := range []Reason{
		ReasonInsufficientFunds, ReasonNoAccount, ReasonOverflow, ReasonAccountClosed, ReasonBadCurrency, ReasonNoDebits, ReasonNoCredits, ReasonFull,
	} {
		r := Result{Outcome: Aborted, Reason: reason, Account: 4711}
		if got := apiError(t, r.Err(), CodeRefused).Naming("shop:eur"); !strings.Contains(got, "shop:eur") || strings.Contains(got, "4711") {
			t.Errorf("%s: %s, want the account's name instead of its number", reason, got)
		}
	}
}
