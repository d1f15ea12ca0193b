-- Anything for which your application moves money: a sale, a top-up, a refund or a payout.
CREATE TABLE orders (
    id        text PRIMARY KEY,
    placed_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE outbox (
    seq       bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    id        text NOT NULL UNIQUE,  -- a payment's id, which is also its key, or an account's name
    order_id  text UNIQUE REFERENCES orders,
    refund_of text REFERENCES outbox (order_id),
    operation text NOT NULL,         -- a method of raftbank.Bank
    request   jsonb NOT NULL,        -- its keyword arguments
    state     text NOT NULL DEFAULT 'pending' CHECK (state IN ('pending', 'committed', 'refused')),
    turn      bigint UNIQUE,         -- the order of sending; transactions need not commit by seq
    attempts  integer NOT NULL DEFAULT 0,
    answer    jsonb,                 -- a payment's first answer: its amounts and commit time
    refusal   text,                  -- the bank's code; in a committed row, it refused the resend
    terms     jsonb                  -- the request as placed, without text; a resend changes request
);
CREATE INDEX ON outbox (turn, seq) WHERE state = 'pending';
CREATE SEQUENCE outbox_turn;

-- The check does not report these keys: payments that were rightly made outside the outbox, and
-- refused orders that you have dealt with.
CREATE TABLE reviewed (key text PRIMARY KEY);

CREATE TABLE sender (paused boolean NOT NULL);
INSERT INTO sender VALUES (false);

CREATE FUNCTION without_text(request jsonb) RETURNS jsonb
RETURN request - ARRAY['reference', 'metadata', 'date'];

CREATE SCHEMA mirror;

CREATE TABLE mirror.feed (position text, time_zone text NOT NULL);
INSERT INTO mirror.feed VALUES (NULL, 'UTC');

CREATE TABLE mirror.chart (account text PRIMARY KEY, type text NOT NULL);

CREATE TABLE mirror.payments (
    key            text PRIMARY KEY,
    committed_ns   bigint NOT NULL,  -- timestamptz would round, and known_at needs nanoseconds
    effective_date date,
    refund_of      text,             -- no foreign key: a refund can arrive before its payment
    hold           text,
    id             text,
    reference      text,
    metadata       jsonb
);

CREATE TABLE mirror.parts (
    key      text REFERENCES mirror.payments,
    part     integer,
    payer    text NOT NULL,
    payee    text NOT NULL,
    amount   numeric NOT NULL,       -- in minor units, up to 2^96 - 1
    currency text NOT NULL,
    PRIMARY KEY (key, part)
);
CREATE INDEX ON mirror.parts (payer);
CREATE INDEX ON mirror.parts (payee);

-- Payments from before a restore that have no order, until the rebuild finds them again. Each part
-- is [payer, payee, amount, currency].
CREATE TABLE mirror.lost (LIKE mirror.payments, parts jsonb NOT NULL);
CREATE INDEX ON mirror.lost (key);

-- A rebuild keeps these keys, because a restored bank has the text that was erased since its backup.
CREATE TABLE mirror.erased (key text PRIMARY KEY);

CREATE VIEW mirror.postings AS
SELECT payments.*, committed_at, account, counterparty, currency, debit, credit,
       coalesce(effective_date, (committed_at AT TIME ZONE (SELECT time_zone FROM mirror.feed))::date) AS day
FROM (
    SELECT key, payer, payee, currency, amount, 0::numeric FROM mirror.parts
    UNION ALL
    SELECT key, payee, payer, currency, 0::numeric, amount FROM mirror.parts
) AS sides (key, account, counterparty, currency, debit, credit)
JOIN mirror.payments USING (key)
CROSS JOIN to_timestamp(committed_ns / 1000 / 1e6) AS committed_at;

CREATE VIEW mirror.balances AS
SELECT account, currency, sum(credit - debit) AS balance FROM mirror.postings GROUP BY account, currency;
