package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
)

// feeRows is the number of rows over which the fee account is spread, so that it is not a lock
// that every connection waits for.
const feeRows = 64

// stateCheck is check_violation: a balance would become negative.
const stateCheck = "23514"

// shopSchema is the shop workload in PostgreSQL. A payment is one row, with a unique index on its
// id. That is the minimal peer, which cannot list a statement or search; the fair one adds shopIndexes.
//
// A single payment updates its three accounts in a fixed order, so two cannot deadlock. A batch
// first inserts its rows, which other connections can do at the same time, and then updates every
// account once. Nearly every batch touches every shop, so one advisory lock replaces the ordered
// row locks. A batch that contains a known id or an overdraft fails as a whole, and the caller then
// sends its payments one by one.
const shopSchema = `
CREATE TABLE shop_accounts (id bigint PRIMARY KEY, name text NOT NULL UNIQUE, balance bigint NOT NULL CHECK (balance >= 0)) WITH (fillfactor = 50);
CREATE TABLE payments (id text PRIMARY KEY, customer bigint NOT NULL, shop bigint NOT NULL, amount bigint NOT NULL, fee bigint NOT NULL,
  reference text NOT NULL, paid_at timestamptz NOT NULL DEFAULT now());
CREATE FUNCTION pay(payment text, customer bigint, shop bigint, amount bigint, fee bigint, reference text, fee_row bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO payments VALUES (payment, customer, shop, amount, fee, reference);
  UPDATE shop_accounts SET balance = balance - amount - fee WHERE id = customer;
  UPDATE shop_accounts SET balance = balance + amount WHERE id = shop;
  UPDATE shop_accounts SET balance = balance + fee WHERE id = fee_row;
END $$;
CREATE FUNCTION pay_batch(ids text[], customers bigint[], shops bigint[], amounts bigint[], fees bigint[], refs text[], fee_row bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO payments SELECT * FROM unnest(ids, customers, shops, amounts, fees, refs);
  PERFORM pg_advisory_xact_lock(1);
  UPDATE shop_accounts a SET balance = a.balance + d.change FROM (SELECT account, sum(m)::bigint AS change FROM (
      SELECT c, -m - f FROM unnest(customers, amounts, fees) AS x(c, m, f)
      UNION ALL SELECT * FROM unnest(shops, amounts)
      UNION ALL SELECT fee_row, sum(f)::bigint FROM unnest(fees) AS f) AS sides(account, m)
    GROUP BY account) d WHERE a.id = d.account;
END $$;
`

// shopIndexes gives PostgreSQL what raftbank maintains for every payment: the statements of both
// accounts, the payments of a period (which are the fee account's statement), and a search for the
// words of the id and the reference.
//
// Splitting the text at punctuation is much cheaper than to_tsvector, and finds the same words here.
// A long pending list lets GIN insert in bulk; searches read that list too.
const shopIndexes = statementIndexes + `
CREATE FUNCTION words(t text) RETURNS text[] LANGUAGE sql IMMUTABLE RETURN string_to_array(replace(replace(lower(t), '-', ' '), ':', ' '), ' ');
CREATE INDEX payments_words ON payments USING gin (words(id || ' ' || reference)) WITH (gin_pending_list_limit = 16384);
CREATE FUNCTION statement(account bigint) RETURNS SETOF payments LANGUAGE sql STABLE AS $$
  (SELECT * FROM payments WHERE customer = account ORDER BY paid_at DESC LIMIT 50) UNION ALL
  (SELECT * FROM payments WHERE shop = account ORDER BY paid_at DESC LIMIT 50) ORDER BY paid_at DESC LIMIT 50
$$;
CREATE FUNCTION search(query text) RETURNS SETOF payments LANGUAGE sql STABLE AS $$
  SELECT * FROM payments WHERE words(id || ' ' || reference) @> words(query)
$$;
`

const statementIndexes = `
CREATE INDEX payments_customer ON payments (customer, paid_at);
CREATE INDEX payments_shop ON payments (shop, paid_at);
CREATE INDEX payments_time ON payments (paid_at);
`

// openShop creates the tables and the accounts of the shop workload. The fee account has the rows
// -1 to -feeRows. The numbers of the others are kept, as raftbank's client caches them too.
func (p *postgres) openShop(ctx context.Context, c *pgx.Conn) error {
	tables := shopSchema
	if p.indexed {
		tables += shopIndexes
	}
	if _, err := c.Exec(ctx, tables); err != nil {
		return err
	}
	customers, shops := loadtest.ShopAccounts(p.shop)
	p.numbers = make(map[string]int64, len(customers)+len(shops))
	var rows [][]any
	for i, name := range slices.Concat(customers, shops) {
		balance := int64(0)
		if i < len(customers) {
			balance = loadtest.Opening
		}
		p.numbers[name], rows = int64(i), append(rows, []any{int64(i), name, balance})
	}
	for i := range int64(feeRows) {
		rows = append(rows, []any{-1 - i, fmt.Sprint(loadtest.FeeAccount, i), int64(0)})
	}
	_, err := c.CopyFrom(ctx, pgx.Identifier{"shop_accounts"}, []string{"id", "name", "balance"}, pgx.CopyFromRows(rows))
	return err
}

// checkShop reports whether the shop workload has conserved money, and whether the shops and the
// fee account have received what the payments say.
func (p *postgres) checkShop(ctx context.Context) (ok bool, err error) {
	c, err := p.connect(ctx, 0)
	if err != nil {
		return false, err
	}
	defer c.Close(ctx)
	const query = `SELECT sum(balance) = $1 AND sum(balance) FILTER (WHERE id < 0 OR id >= $2) =
  (SELECT coalesce(sum(amount + fee), 0) FROM payments) FROM shop_accounts`
	err = c.QueryRow(ctx, query, int64(p.shop.Customers)*loadtest.Opening, p.shop.Customers).Scan(&ok)
	return ok, err
}

// bytesPerPayment returns the size of the table of payments with its indexes, per row.
func (p *postgres) bytesPerPayment(ctx context.Context) (size float64, err error) {
	c, err := p.connect(ctx, 0)
	if err != nil {
		return 0, err
	}
	defer c.Close(ctx)
	err = c.QueryRow(ctx, "SELECT pg_total_relation_size('payments')::float8 / count(*) FROM payments").Scan(&size)
	return size, err
}

// Pay implements loadtest.Payer.
func (s *pgSession) Pay(ctx context.Context, ps []loadtest.Payment) (client.Tally, error) {
	<-s.busy
	defer func() { s.busy <- struct{}{} }()
	began := time.Now()
	var refused []int32
	state, err := s.pay(ctx, ps)
	for i := 0; state != "" && err == nil && i < len(ps); i++ {
		var own string
		if own, err = s.pay(ctx, ps[i:i+1]); own == stateCheck {
			refused = append(refused, int32(i+1))
		}
	}
	if err != nil {
		return client.Tally{}, fmt.Errorf("pay: %w", err)
	}
	return loadtest.TallyOf(outcomes(len(ps), refused, time.Since(began))), nil
}

// pay runs payments as one transaction. The state is stateKnownID or stateCheck if it was refused.
func (s *pgSession) pay(ctx context.Context, ps []loadtest.Payment) (state string, err error) {
	n := len(ps)
	ids, references := make([]string, n), make([]string, n)
	customers, shops, amounts, fees := make([]int64, n), make([]int64, n), make([]int64, n), make([]int64, n)
	for i := range ps {
		p := &ps[i]
		ids[i], references[i] = p.ID, p.Reference
		customers[i], shops[i], amounts[i], fees[i] = s.numbers[p.Customer], s.numbers[p.Shop], int64(p.Amount), int64(p.Fee)
	}
	for {
		if n == 1 {
			_, err = s.conn.Exec(ctx, "SELECT pay($1, $2, $3, $4, $5, $6, $7)", ids[0], customers[0], shops[0], amounts[0], fees[0], references[0], s.feeRow)
		} else {
			_, err = s.conn.Exec(ctx, "SELECT pay_batch($1, $2, $3, $4, $5, $6, $7)", ids, customers, shops, amounts, fees, references, s.feeRow)
		}
		switch state = stateOf(err); {
		case state == stateKnownID || state == stateCheck:
			return state, nil
		case !again(state):
			return "", err
		}
	}
}
