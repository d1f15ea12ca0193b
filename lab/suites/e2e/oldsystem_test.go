//go:build e2e

package e2e

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// oldSystem is a generated ledger with six years of payments, from which a company migrates.
type oldSystem struct {
	random    *rand.Rand
	customers []*oldCustomer // the first is a shop, which is the payee of a tenth of the lines
	history   strings.Builder
	lines     int
	day       time.Time      // midnight in oldZone
	fees      map[string]int // the cents earned in each month, such as 2020-01
	overdrawn int            // lines that exceed a credit line
}

// oldZone is the time zone of an oldSystem's books.
const oldZone = "America/Chicago"

// oldCustomer is an account of an oldSystem. Amounts are in cents.
type oldCustomer struct {
	name, state         string
	balance, creditLine int
	statement           []string // each line's reference, date and running balance, oldest first
}

func euros(cents int) string { return fmt.Sprintf("%.2f", float64(cents)/100) }

// newOldSystem generates at least the given number of payments, with about 40 for each customer.
func newOldSystem(t testing.TB, lines int) *oldSystem {
	zone, err := time.LoadLocation(oldZone)
	require.NoError(t, err)
	s := &oldSystem{random: rand.New(rand.NewPCG(1, 2)), fees: map[string]int{}}
	s.history.WriteString("id,from,to,amount,effective_date,overdraw,reference\n")
	for i := range lines/40 + 1 {
		s.customers = append(s.customers, &oldCustomer{name: fmt.Sprintf("c%d:eur", i), state: "open", creditLine: i % 3 * 5000})
	}
	const days = 6 * 365
	for s.lines < lines {
		s.day = time.Date(2020, 1, 1+s.lines*days/lines, 0, 0, 0, 0, zone)
		customer := s.anyCustomer()
		for range 1 + s.random.IntN(3) { // several payments of one account on one day
			s.payAtRandom(customer)
		}
	}
	for i, c := range s.customers {
		switch i % 10 {
		case 1:
			c.state = "frozen"
		case 2:
			s.close(c)
		}
	}
	return s
}

func (s *oldSystem) anyCustomer() *oldCustomer {
	return s.customers[1+s.random.IntN(len(s.customers)-1)]
}

func (s *oldSystem) payAtRandom(c *oldCustomer) {
	cents := 1 + s.random.IntN(10000)
	switch n, other := s.random.IntN(10), s.anyCustomer(); {
	case n == 0:
		s.pay(c, s.customers[0], cents)
	case n == 1:
		s.pay(c, &oldCustomer{name: "@fees"}, 1+cents/20)
	case n < 5 || other == c:
		s.pay(&oldCustomer{name: "@world"}, c, cents)
	default:
		s.pay(c, other, cents)
	}
}

func (s *oldSystem) close(c *oldCustomer) {
	if c.balance > 0 {
		s.pay(c, &oldCustomer{name: "@world"}, c.balance)
	} else if c.balance < 0 {
		s.pay(&oldCustomer{name: "@world"}, c, -c.balance)
	}
	c.state = "closed"
}

func (s *oldSystem) pay(from, to *oldCustomer, cents int) {
	s.lines++
	from.balance -= cents
	to.balance += cents
	overdraw := ""
	if from.name != "@world" && from.balance < -from.creditLine {
		overdraw = "yes"
		s.overdrawn++
	}
	date := s.day.Format(time.DateOnly)
	if to.name == "@fees" {
		s.fees[s.day.Format("2006-01")] += cents
	}
	evening := s.day.Add(21 * time.Hour).Format(time.RFC3339) // the next day in UTC
	fmt.Fprintf(&s.history, "%d,%s,%s,%s,%s,%s,Payment %[1]d\n", s.lines, from.name, to.name, euros(cents), evening, overdraw)
	for _, c := range []*oldCustomer{from, to} {
		c.statement = append(c.statement, fmt.Sprint("Payment ", s.lines, " ", date, " ", euros(c.balance)))
	}
}

// export returns the files that the import guide asks for, by name.
func (s *oldSystem) export() map[string]string {
	var accounts, closing strings.Builder
	for _, c := range s.customers {
		fmt.Fprintf(&accounts, "%s,EUR,%s,%s\n", c.name, euros(c.creditLine), c.state)
		fmt.Fprintf(&closing, "%s,%s\n", c.name, euros(c.balance))
	}
	return map[string]string{
		"accounts.csv": "name,currency,credit_line,state\n" + accounts.String(),
		"history.csv":  s.history.String(),
		"closing.csv":  "name,balance\n" + closing.String(),
		"maximums.csv": "name,max_balance\nc0:eur,1.00\nc1:eur,500.00\n",
	}
}
