package client

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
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
			which := fmt.Sprintf("cause %q, text %q", cause, text)
			require.Equal(t, retry, e.Retryable, which)
			require.NotEqual(t, retry, r.Unfit(), which)
			require.Equal(t, want == CodeUsage, e.OtherConfiguration(), which)
			require.Equal(t, cause, e.Cause, which)
			require.Equal(t, text, e.Detail, which)
		}
	}
}

// An error that quotes its input must not be mistaken for a configuration mismatch.
func TestQuotedInputDoesNotChangeAnErrorsCause(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		_, err := c.Events(t.Context(), "the configurations differ: x")
		e := (*Error)(nil)
		require.ErrorAs(t, err, &e)
		require.Contains(t, e.Message, "the configurations differ: ")
		require.False(t, e.OtherConfiguration())
	})
}

func TestStatusHasCauses(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// Server 1 introduces itself as server 7, as if it had another configuration.
		n.set(func() { n.helloAs[1] = 7 })
		v, err := c.inspector().Status(t.Context())
		require.NoError(t, err)
		require.Equal(t, CauseOtherConfiguration, v.Shards[0].Servers[0].Cause)
		require.Empty(t, v.Shards[0].Servers[1].Cause)
	})
}

func TestStepsHaveKinds(t *testing.T) {
	inBubble(t, Options{Trace: true}, func(t *testing.T, _ *network, c *Client) {
		for _, x := range []struct {
			to, amount uint64
			request    string
			answer     api.StepKind
		}{{2, 100, "TRANSFER", api.StepRefused}, {11, 100, "PREPARE", api.StepVotedNo}, {11, 1, "PREPARE", api.StepVotedYes}} {
			steps, answer := tryTransfer(t, c, 1, x.to, x.amount).Steps, api.StepKind("")
			for _, s := range steps {
				if s.Actor == "C1" && answer == "" {
					answer = s.Kind
				}
			}
			first := steps[0]
			require.Equal(t, api.StepSent, first.Kind, "%d to %d", x.amount, x.to)
			require.Equal(t, x.request, first.Request, "%d to %d", x.amount, x.to)
			require.Equal(t, "C1", first.To, "%d to %d", x.amount, x.to)
			require.Equal(t, x.answer, answer, "%d to %d", x.amount, x.to)
		}
	})
}

// Naming must replace the account's number in every refusal that is about an account.
func TestRefusalsCanShowTheAccountName(t *testing.T) {
	for _, reason := range []Reason{
		ReasonInsufficientFunds, ReasonNoAccount, ReasonOverflow, ReasonAccountClosed, ReasonBadCurrency, ReasonNoDebits, ReasonNoCredits, ReasonFull,
	} {
		r := Result{Outcome: Aborted, Reason: reason, Account: 4711}
		got := apiError(t, r.Err(), CodeRefused).Naming("shop:eur")
		require.Contains(t, got, "shop:eur", "%s", reason)
		require.NotContains(t, got, "4711", "%s", reason)
	}
}
