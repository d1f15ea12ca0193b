package service

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/client"
	"raftbank/internal/client/tokens"
	"raftbank/internal/network/keys"
)

// ExpiryNotice is how long before a token expires the warnings begin. docs/alerts.yml has the same
// period.
const ExpiryNotice = 14 * Day

// ExpiryWarning returns the warning for a token that expires soon, or "". An expired or malformed
// token needs none, because using it fails with an explanation.
func ExpiryWarning(token string, now time.Time) string {
	t, err := keys.ParseUnverified(token)
	if err != nil || !now.Before(t.Until) || t.Until.Sub(now) > ExpiryNotice {
		return ""
	}
	return fmt.Sprintf("warning: token %s expires at %s. Replace it with a new one, created on a machine that has bank.key: %s",
		t.Name, t.Until.UTC().Format(time.RFC3339), t.Command())
}

// OwnToken looks after the token with which a service uses the bank. It picks up a renewed
// token, and reports when the token is about to expire or is refused.
type OwnToken struct {
	Credential *client.Credential
	Latest     func() (string, error) // returns the token that should be in use; nil: it cannot change
	Verify     func(token string) (tokens.Holder, error)
	Key        *PortKey // may be nil
	Log        io.Writer

	// Owned by the goroutine that calls check.
	warned       time.Time // when the last expiry warning was logged
	renewalError string    // the last renewal error that was logged
	refused      bool      // a refusal was logged
}

// Name returns the name of the token that is in use now.
func (o *OwnToken) Name() string {
	name, _ := o.Credential.Describe()
	return name
}

// Ready returns an error that names the token if the bank refuses it.
func (o *OwnToken) Ready() error {
	err := o.Credential.Refused()
	if err == nil {
		return nil
	}
	name, _ := o.Credential.Describe()
	return &client.Error{Code: client.CodeUnavailable, Retryable: true, Phase: "token",
		Message: fmt.Sprintf("the bank refuses this service's own token %s, which its operator must replace: %v", name, err)}
}

// VerifyCaller checks a caller's token. While the client server's own token is refused, it cannot
// serve any caller, and says so.
func (o *OwnToken) VerifyCaller(token string) (tokens.Holder, error) {
	holder, err := o.Verify(token)
	if refused := o.Ready(); refused != nil {
		return tokens.Holder{}, refused
	}
	return holder, err
}

// Watch checks the token regularly, and at a SIGHUP, until stop is called.
func (o *OwnToken) Watch(h *Hangups) (stop func()) {
	if ExpiryWarning(o.Credential.Token(), time.Now()) != "" {
		o.warned = time.Now() // reading the token has printed the first warning
	}
	return h.KeepReloading(func(now time.Time, asked bool) {
		if asked {
			o.renewalError = "" // the operator wants to know the result
		}
		o.check(now)
	})
}

// check renews the token if it can, and logs each change of its state once.
func (o *OwnToken) check(now time.Time) {
	if err := o.renew(); err == nil {
		o.renewalError = ""
	} else if text := err.Error(); text != o.renewalError {
		o.renewalError = text
		o.logf("warning: cannot load a new token, so the previous one stays in use: %s", text)
	}
	// Verify asks the servers every few seconds, so an idle process notices a refusal too.
	_, err := o.Verify(o.Credential.Token())
	if refused := o.Ready(); refused != nil && !o.refused {
		o.refused = true
		o.logf("error: %v", refused)
	} else if refused == nil && err == nil && o.refused {
		o.refused = false
		o.logf("The bank accepts this client server's token again")
	}
	o.Key.follow(o.intended())
	if warning := ExpiryWarning(o.Credential.Token(), now); warning != "" && now.Sub(o.warned) >= Day {
		o.warned = now
		o.logf("%s", warning)
	}
}

// intended returns the token in use or, if the bank refuses it, the token that should replace it.
// The token of a restored bank cannot be loaded without a restart.
func (o *OwnToken) intended() string {
	if o.Latest != nil && o.Ready() != nil {
		if token, err := o.Latest(); err == nil {
			return token
		}
	}
	return o.Credential.Token()
}

// renew switches to the latest token, unless that is known to be unusable. If the bank cannot be
// asked, a token that works is kept for now.
func (o *OwnToken) renew() error {
	if o.Latest == nil {
		return nil
	}
	token, err := o.Latest()
	switch {
	case err != nil:
		return err
	case token == o.Credential.Token():
		return nil
	case token == "":
		return errors.New("the token file is empty")
	}
	switch holder, err := o.Verify(token); {
	case errors.Is(err, client.ErrUnauthorised), err != nil && o.Ready() == nil:
		return err
	case holder.Owner != "":
		return fmt.Errorf("token %s is restricted to the accounts of %s; create one without --owner", holder.Name, holder.Owner)
	}
	if err := o.Credential.Replace(token); err != nil {
		return err
	}
	name, until := o.Credential.Describe()
	o.warned, o.refused = time.Time{}, false
	o.logf("Loaded a new token: %s, valid until %s", name, until.UTC().Format(time.RFC3339))
	return nil
}

func (o *OwnToken) logf(format string, args ...any) {
	_, _ = fmt.Fprintf(o.Log, format+"\n", args...)
}

// ExpiryMetric exports when the current token expires.
func (o *OwnToken) ExpiryMetric() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "raftbank_client_token_expiry_timestamp_seconds",
		Help: "When the client server's own token expires, in seconds since the Unix epoch.",
	}, func() float64 {
		_, until := o.Credential.Describe()
		return float64(until.Unix())
	})
}

// Day is the unit of a token's lifetime.
const Day = 24 * time.Hour
