package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"raftbank/internal/frontend/loadtest"
)

// This file is the thinnest HTTP service that a team would put in front of PostgreSQL, in place of
// raftbank's client server. It makes one prepared query for each request, and answers in JSON.

// serviceArg makes this program that service. Its address and a connection string follow.
const serviceArg = "postgres-service"

// The service's paths of statements, with a verb for the account's name.
const (
	customerPath = "/v1/customers/%s/entries"
	shopPath     = "/v1/shops/%s/entries"
)

const selectPayments = `SELECT p.id, paid_at, c.name, s.name, amount, fee, reference FROM payments p
  JOIN shop_accounts c ON c.id = customer JOIN shop_accounts s ON s.id = shop `

type serviceAccount struct {
	Name    string `json:"name"`
	Balance int64  `json:"balance,string"`
}

type servicePart struct {
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   int64  `json:"amount,string"`
	Currency string `json:"currency"`
}

type servicePayment struct {
	ID          string        `json:"id"`
	CommittedAt time.Time     `json:"committed_at"`
	Parts       []servicePart `json:"parts"`
	Reference   string        `json:"reference"`
}

// serveIfAsked returns only if the program was started without serviceArg.
func serveIfAsked() {
	if len(os.Args) == 4 && os.Args[1] == serviceArg {
		err := serveReads(context.Background(), os.Args[2], os.Args[3])
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

// serveReads answers the requests of warmReads until it fails.
func serveReads(ctx context.Context, addr, source string) error {
	db, err := pgxpool.New(ctx, fmt.Sprintf("%s pool_max_conns=%d", source, warmReaders))
	if err != nil {
		return err
	}
	defer db.Close()
	numbers, err := accountNumbers(ctx, db)
	if err != nil {
		return fmt.Errorf("read the accounts: %w", err)
	}
	number := func(name string) any { return numbers[name] }
	id := func(text string) any { return text }

	mux := http.NewServeMux()
	route := func(path string, h http.HandlerFunc) { mux.Handle("GET "+fmt.Sprintf(path, "{key}"), h) }
	route(balancePath, answerRows(db, `SELECT name, balance FROM shop_accounts WHERE id = $1`, number, scanAccount))
	route(paymentPath, answerRows(db, selectPayments+`WHERE p.id = $1`, id, scanPayment))
	route(customerPath, answerRows(db, selectPayments+`WHERE customer = $1 ORDER BY paid_at DESC LIMIT 20`, number, scanPayment))
	route(shopPath, answerRows(db, selectPayments+`WHERE shop = $1 ORDER BY paid_at DESC LIMIT 50`, number, scanPayment))
	mux.HandleFunc("GET /readyz", func(http.ResponseWriter, *http.Request) {})
	return http.ListenAndServe(addr, mux)
}

// accountNumbers returns the numbers of all accounts by name. The service keeps them, as raftbank's
// client server caches them too. An unknown name gives nil, which matches no row.
func accountNumbers(ctx context.Context, db *pgxpool.Pool) (map[string]any, error) {
	rows, _ := db.Query(ctx, `SELECT name, id FROM shop_accounts`) // the rows have its error
	numbers := map[string]any{}
	var name string
	var number int64
	_, err := pgx.ForEachRow(rows, []any{&name, &number}, func() error {
		numbers[name] = number
		return nil
	})
	return numbers, err
}

// answerRows returns a handler that runs a query with the key in its path. An empty result is an
// error, so that a read that finds nothing cannot pass for a fast one.
func answerRows[T any](db *pgxpool.Pool, query string, argument func(key string) any, scan pgx.RowToFunc[T]) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		rows, _ := db.Query(r.Context(), query, argument(r.PathValue("key"))) // the rows have its error
		found, err := pgx.CollectRows(rows, scan)
		switch {
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		case len(found) == 0:
			http.NotFound(w, r)
		default:
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(found) // the caller reports a broken connection
		}
	}
}

func scanAccount(row pgx.CollectableRow) (serviceAccount, error) {
	var a serviceAccount
	err := row.Scan(&a.Name, &a.Balance)
	return a, err
}

func scanPayment(row pgx.CollectableRow) (servicePayment, error) {
	p := servicePayment{Parts: []servicePart{{Currency: "EUR"}, {To: loadtest.FeeAccount, Currency: "EUR"}}}
	price, fee := &p.Parts[0], &p.Parts[1]
	err := row.Scan(&p.ID, &p.CommittedAt, &price.From, &price.To, &price.Amount, &fee.Amount, &p.Reference)
	fee.From = price.From
	return p, err
}
