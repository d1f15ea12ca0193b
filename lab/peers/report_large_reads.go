package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"raftbank/lab/fixtures/process"
)

// The sections in this file measure reads of a large bank that makes few payments or none.

func (r *result) figure() float64 { return r.Figure }

// reading measures a time or a rate of a bank.
type reading func(context.Context, *protectedBank) (float64, error)

func readingContender(name string, b *protectedBank, read reading) *contender {
	return &contender{Name: name, system: &b.system, run: func(ctx context.Context, _ uint64) (*result, error) {
		figure, err := read(ctx, b)
		return &result{Figure: figure}, err
	}}
}

// reads compares reports, feed readers and the webhook sender with those of the release.
func (l *largeBench) reads(ctx context.Context) error {
	own, err := l.startAged(ctx, l.own)
	if err != nil {
		return err
	}
	old, err := l.startAged(ctx, l.release)
	if err != nil {
		return err
	}
	err = own.during(ctx, func() (err error) {
		l.backlog, err = own.firstPayment(ctx)
		return err
	})
	if err != nil {
		return err
	}
	pairOf := func(name string, read reading) []*contender {
		return []*contender{readingContender(name, own, read), readingContender(name+", "+l.release.name, old, read)}
	}
	first := pairOf("First trial balance after a start, s", timeTrialBalance(1))
	second := pairOf("Trial balance of another month, s", timeTrialBalance(0))
	idle := pairOf("Three feed readers on an idle bank, events/s", l.readBacklog)
	paying := pairOf("The same at five payments a second, events/s", l.readBacklogWhilePaying)
	webhook := pairOf("Webhooks to one endpoint, events/s", l.sendWebhooks)
	l.s.alternate(ctx, 1, first...)
	l.s.alternate(ctx, 1, second...) // a further run would not be of another month
	l.s.alternate(ctx, l.rounds(), idle[0], paying[0], idle[1], paying[1])
	l.s.alternate(ctx, l.rounds(), webhook...)

	t := newTable("Reading a large bank", "Measure", ">"+l.own.name, ">"+l.release.name)
	for _, pair := range [][]*contender{first, second, webhook, idle, paying} {
		t.add(pair[0].Name, number(pair[0].median((*result).figure)), number(pair[1].median((*result).figure)))
	}
	t.add("Against the idle bank: median (range)", ratio(paying[0], idle[0], (*result).figure), ratio(paying[1], idle[1], (*result).figure))
	l.s.print(t)
	return nil
}

// knownAt matches the time at which a report was made.
var knownAt = regexp.MustCompile(`[\d-]+T[\d:.]+Z`)

// timeTrialBalance times a report, which must be the same on every bank.
func timeTrialBalance(monthsAgo int) reading {
	var first string
	return func(ctx context.Context, b *protectedBank) (float64, error) {
		began := time.Now()
		report, err := b.trialBalance(ctx, monthsAgo)
		if err != nil {
			return 0, err
		}
		report = knownAt.ReplaceAllString(report, "")
		if first != "" && report != first {
			return 0, fmt.Errorf("the versions' trial balances differ:\n%s\n%s", first, report)
		}
		first = report
		return time.Since(began).Seconds(), nil
	}
}

// readBacklog returns how many events three readers get in a second, from the first payment on.
func (l *largeBench) readBacklog(ctx context.Context, b *protectedBank) (float64, error) {
	began := time.Now()
	var events atomic.Int64
	var group errgroup.Group
	for _, name := range []holder{feedHolder, supportHolder, accountantHolder} {
		group.Go(func() error {
			for after := l.backlog; time.Since(began) < l.s.o.duration; {
				page, err := b.clients[name].Events(ctx, after)
				events.Add(int64(len(page.Events)))
				if err != nil || !page.More {
					return err
				}
				after = page.Next
			}
			return nil
		})
	}
	err := group.Wait()
	return float64(events.Load()) / time.Since(began).Seconds(), err
}

// firstPayment returns the position of the first shop payment in the feed.
func (b *protectedBank) firstPayment(ctx context.Context) (string, error) {
	for after := ""; ; {
		page, err := b.clients[feedHolder].Events(ctx, after)
		if err != nil {
			return "", err
		}
		for _, e := range page.Events {
			if e.Note.Reference != "" {
				return e.After, nil
			}
		}
		if !page.More {
			return "", errors.New("the feed has no shop payment")
		}
		after = page.Next
	}
}

func (l *largeBench) readBacklogWhilePaying(ctx context.Context, b *protectedBank) (rate float64, err error) {
	load := shopLoad(&options{customers: 1, duration: time.Hour}, 1, 1)
	load.Rate = 5
	_, err = b.payDuring(ctx, load, func(ctx context.Context, _ *busyRun) (err error) {
		rate, err = l.readBacklog(ctx, b)
		return err
	})
	return rate, err
}

// sendWebhooks returns how many events of a backlog reach a receiver in a second, if it answers at once.
func (l *largeBench) sendWebhooks(ctx context.Context, b *protectedBank) (float64, error) {
	var received atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err == nil {
			received.Add(1)
		}
	}))
	defer receiver.Close()
	dir, err := l.s.tempDir()
	if err != nil {
		return 0, err
	}
	file := filepath.Join(dir, "webhooks.toml")
	secret := "whsec_" + base64.StdEncoding.EncodeToString(make([]byte, 32))
	text := fmt.Sprintf("[[endpoint]]\nname = 'shop'\nurl = %q\nsecret = %q\nstart = 'beginning'\n", receiver.URL, secret)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return 0, err
	}
	p, err := b.start(feedHolder, "webhook", file, "--data-dir", filepath.Join(dir, "positions"))
	if err != nil {
		return 0, err
	}
	defer p.Kill()
	if _, err := process.Await(startBound, "the first webhook arrives", func() (bool, string) { return received.Load() > 0, p.Log() }); err != nil {
		return 0, err
	}
	before := received.Load()
	wait(ctx, l.s.o.duration)
	return float64(received.Load()-before) / l.s.o.duration.Seconds(), ctx.Err()
}

// statements times the whole statement of the fee account by effective date, each time with ten
// times the lines. The release leaves out the longest, which would take it more than half an hour.
func (l *largeBench) statements(ctx context.Context) error {
	size := bankSize{numbered: l.size.numbered, customers: max(l.size.customers/100, 1)}
	lengths := []int{l.earlier / 1000, l.earlier / 100, l.earlier / 10}
	t := newTable("A statement by effective date", "Version", ">Lines", ">Seconds", ">Against a tenth of the lines")
	defer l.s.print(t)
	for i, v := range l.versions() {
		b, err := l.startNew(ctx, v, size)
		if err != nil {
			return err
		}
		paid := 0
		shorter := &contender{}
		for _, lines := range lengths[:len(lengths)-i] {
			if err := b.during(ctx, func() error { return b.pay(ctx, size, lines-paid) }); err != nil {
				return err
			}
			paid = lines
			c := readingContender(fmt.Sprintf("statement of %d lines, %s", lines, v.name), b, timeStatement(lines))
			l.s.alternate(ctx, l.rounds(), c)
			t.add(v.name, number(float64(lines)), number(c.median((*result).figure)), ratio(c, shorter, (*result).figure))
			shorter = c
		}
		l.s.cleanUp()
	}
	return nil
}

// timeStatement times a statement, which must have a line for each payment.
func timeStatement(payments int) reading {
	return func(ctx context.Context, b *protectedBank) (float64, error) {
		began := time.Now()
		from := began.AddDate(0, 0, -2).Format(time.DateOnly)
		out, err := b.run(ctx, accountantHolder, "history", "@fees", "--currency", "EUR", "--effective-from", from, "-o", "csv")
		took := time.Since(began)
		if lines := strings.Count(out, "order-"); err == nil && lines != payments {
			return 0, fmt.Errorf("the statement has %d of %d payments", lines, payments)
		}
		return took.Seconds(), err
	}
}
