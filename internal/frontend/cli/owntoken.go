package cli

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/client"
	"raftbank/internal/network/keys"
)

// expiryNotice is how long before a token expires the warnings begin. docs/alerts.yml has the same
// period.
const expiryNotice = 14 * day

// expiryWarning returns the warning for a token that expires soon, or "". An expired or malformed
// token needs none, because using it fails with an explanation.
func expiryWarning(token string, now time.Time) string {
	t, err := keys.ParseUnverified(token)
	if err != nil || !now.Before(t.Until) || t.Until.Sub(now) > expiryNotice {
		return ""
	}
	return fmt.Sprintf("warning: token %s expires at %s. Replace it with a new one, created on a machine that has bank.key: %s",
		t.Name, t.Until.UTC().Format(time.RFC3339), t.Command())
}

// ownToken looks after the token with which a service uses the bank. It picks up a renewed
// token, and reports when the token is about to expire or is refused.
type ownToken struct {
	credential *client.Credential
	latest     func() (string, error) // returns the token that should be in use; nil: it cannot change
	verify     func(token string) (client.Holder, error)
	key        *portKey // may be nil
	log        io.Writer

	// Owned by the goroutine that calls check.
	warned       time.Time // when the last expiry warning was logged
	renewalError string    // the last renewal error that was logged
	refused      bool      // a refusal was logged
}

// name returns the name of the token that is in use now.
func (o *ownToken) name() string {
	name, _ := o.credential.Describe()
	return name
}

// ready returns an error that names the token if the bank refuses it.
func (o *ownToken) ready() error {
	err := o.credential.Refused()
	if err == nil {
		return nil
	}
	name, _ := o.credential.Describe()
	return &client.Error{Code: client.CodeUnavailable, Retryable: true, Phase: "token",
		Message: fmt.Sprintf("the bank refuses this client server's own token %s, which its operator must replace: %v", name, err)}
}

// verifyCaller checks a caller's token. While the client server's own token is refused, it cannot
// serve any caller, and says so.
func (o *ownToken) verifyCaller(token string) (client.Holder, error) {
	holder, err := o.verify(token)
	if refused := o.ready(); refused != nil {
		return client.Holder{}, refused
	}
	return holder, err
}

// watch checks the token regularly, and at a SIGHUP, until stop is called.
func (o *ownToken) watch(h *hangups) (stop func()) {
	if expiryWarning(o.credential.Token(), time.Now()) != "" {
		o.warned = time.Now() // reading the token has printed the first warning
	}
	return h.keepReloading(func(now time.Time, asked bool) {
		if asked {
			o.renewalError = "" // the operator wants to know the result
		}
		o.check(now)
	})
}

// check renews the token if it can, and logs each change of its state once.
func (o *ownToken) check(now time.Time) {
	if err := o.renew(); err == nil {
		o.renewalError = ""
	} else if text := err.Error(); text != o.renewalError {
		o.renewalError = text
		o.logf("warning: cannot load a new token, so the previous one stays in use: %s", text)
	}
	// Verify asks the servers every few seconds, so an idle process notices a refusal too.
	_, err := o.verify(o.credential.Token())
	if refused := o.ready(); refused != nil && !o.refused {
		o.refused = true
		o.logf("error: %v", refused)
	} else if refused == nil && err == nil && o.refused {
		o.refused = false
		o.logf("The bank accepts this client server's token again")
	}
	o.key.follow(o.intended())
	if warning := expiryWarning(o.credential.Token(), now); warning != "" && now.Sub(o.warned) >= day {
		o.warned = now
		o.logf("%s", warning)
	}
}

// intended returns the token in use or, if the bank refuses it, the token that should replace it.
// The token of a restored bank cannot be loaded without a restart.
func (o *ownToken) intended() string {
	if o.latest != nil && o.ready() != nil {
		if token, err := o.latest(); err == nil {
			return token
		}
	}
	return o.credential.Token()
}

// renew switches to the latest token, unless that is known to be unusable. If the bank cannot be
// asked, a token that works is kept for now.
func (o *ownToken) renew() error {
	if o.latest == nil {
		return nil
	}
	token, err := o.latest()
	switch {
	case err != nil:
		return err
	case token == o.credential.Token():
		return nil
	case token == "":
		return errors.New("the token file is empty")
	}
	switch holder, err := o.verify(token); {
	case errors.Is(err, client.ErrUnauthorised), err != nil && o.ready() == nil:
		return err
	case holder.Owner != "":
		return fmt.Errorf("token %s is restricted to the accounts of %s; create one without --owner", holder.Name, holder.Owner)
	}
	if err := o.credential.Replace(token); err != nil {
		return err
	}
	name, until := o.credential.Describe()
	o.warned, o.refused = time.Time{}, false
	o.logf("Loaded a new token: %s, valid until %s", name, until.UTC().Format(time.RFC3339))
	return nil
}

func (o *ownToken) logf(format string, args ...any) {
	_, _ = fmt.Fprintf(o.log, format+"\n", args...)
}

// expiryMetric exports when the current token expires.
func (o *ownToken) expiryMetric() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "raftbank_client_token_expiry_timestamp_seconds",
		Help: "When the client server's own token expires, in seconds since the Unix epoch.",
	}, func() float64 {
		_, until := o.credential.Describe()
		return float64(until.Unix())
	})
}
