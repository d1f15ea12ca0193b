"""The shop of main.go, written against the HTTP API with only Python's standard library.

    raftbank start                                    # in another terminal
    python3 examples/wallet/wallet.py                 # then open http://127.0.0.1:8081/ann
"""
import html, http.client, http.server, itertools, json, os, sys, time, urllib.error, urllib.parse, urllib.request, uuid
from datetime import datetime, timedelta, timezone

BANK = sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:9000"
PORT = int(sys.argv[2]) if len(sys.argv) > 2 else 8081
TOP_UP, PRICE, FEE, DEPOSIT, RENT = "5000", "1250", "25", "2000", "800"  # cents


class Refused(Exception):
    """The request was refused, and retrying it will not help."""


def bank(method, path, body=None):
    """Sends a request, and retries it while the outcome is unknown. A retry with the same id is always safe."""
    headers = {"Content-Type": "application/json"} if body else {}
    if token := os.environ.get("RAFTBANK_TOKEN"):
        headers["Authorization"] = "Bearer " + token
    for attempt in range(5):
        time.sleep(attempt / 5)
        try:
            data = json.dumps(body).encode() if body else None
            with urllib.request.urlopen(urllib.request.Request(BANK + "/v1" + path, data, headers, method=method), timeout=20) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            text = error.read().decode(errors="replace")
            if error.headers.get_content_type() != "application/problem+json":  # an error from a proxy
                doubt = OSError(text[:200])
            elif (problem := json.loads(text))["retry"] == "same_id":
                doubt = OSError(problem["detail"])
            else:
                raise Refused(problem["detail"]) from None
        except (OSError, http.client.HTTPException, ValueError) as error:  # a broken connection or an invalid response
            doubt = OSError(str(error))
    raise doubt


def attempt(what):
    """Returns the id for a payment that must be made only once: the first of what:1, what:2, ... that has not been refused."""
    for n in itertools.count(1):
        try:
            if bank("GET", f"/transfers/{what}:{n}")["status"] != "aborted":
                return f"{what}:{n}"
        except Refused:  # the id has not been used yet
            return f"{what}:{n}"


def pay(id, reference, *parts):
    parts = [dict(zip(("from", "to", "amount"), part)) for part in parts]
    bank("PUT", "/transfers/" + id, {"reference": reference, "parts": parts})


def act(user, what, id, drawn):
    mine, shop = user + ":eur", "shop:eur"
    if what == "top-up":  # after charging the customer's card
        pay(id, "Card top-up", ("@world", mine, TOP_UP))
    elif what == "buy":  # the price and the fee are paid atomically
        pay(id, "A book", (mine, shop, PRICE), (shop, "@fees", FEE))
    elif what == "refund":  # each purchase is refunded at most once
        order = bank("GET", "/transfers/" + id)
        if order["status"] != "committed" or tuple(order["parts"][0][of] for of in ("from", "to", "amount")) != (mine, shop, PRICE):
            raise Refused(f"transfer {id} is not a book purchase by {user}")
        pay(attempt("refund:" + order["key"]), "Refund", (shop, mine, PRICE))
    elif what == "rent":  # a retry must send the same expiry
        age = datetime.now(timezone.utc) - datetime.fromisoformat(drawn)
        if not timedelta(minutes=-1) < age < timedelta(days=1):
            raise Refused("this page has expired. Reload it and check whether the deposit is already held")
        end = datetime.fromisoformat(drawn) + timedelta(days=8)
        bank("PUT", "/holds/" + id, {"from": mine, "to": shop, "amount": DEPOSIT, "expires_at": end.isoformat()})
    elif what == "return":  # captures the rent and releases the rest
        bank("PUT", f"/holds/{id}/captures/{attempt('rent:' + id)}", {"amount": RENT, "release_rest": True, "reference": "A bicycle"})


def page(user):
    def form(what, id, text):
        drawn = datetime.now(timezone.utc).isoformat(timespec="seconds")
        return (f'<form method=post action="/{user}/{what}"><input type=hidden name=id value="{id}">'
                f'<input type=hidden name=drawn value="{drawn}"><button>{text}</button></form>')

    account = f"/accounts/{user}:eur"
    now, lines, holds = bank("GET", account), bank("GET", account + "/entries")["entries"], bank("GET", account + "/holds")["holds"]
    out = [f"<!doctype html><title>Shop</title><h1>{user} has {now['balance']} cents, {now['available']} to spend</h1>"]
    out += [form("top-up", uuid.uuid4(), "Top up 50.00"), form("buy", uuid.uuid4(), "Buy a book for 12.50"),
            form("rent", uuid.uuid4(), "Rent a bicycle, deposit 20.00")]
    out += [form("return", hold["id"], "Return the bicycle, pay 8.00") for hold in holds] + ["<table>"]
    for line in lines:
        reference = line.get("reference", "")
        refund = form("refund", line["id"], "Refund") if reference == "A book" and line["result"] == "posted" else ""
        out.append(f"<tr><td>{html.escape(reference)}<td>{line['amount']}<td>{line['balance']}<td>{refund}")
    return "\n".join(out)


class Shop(http.server.BaseHTTPRequestHandler):
    def answer(self, status, text="", location=None):
        self.send_response(status)
        if location:
            self.send_header("Location", location)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def serve(self, do):
        user, _, what = self.path.strip("/").partition("/")
        if not user.isalnum() or not user.islower():
            return self.answer(404)
        try:
            for name in user, "shop":
                bank("PUT", f"/accounts/{name}:eur", {"currency": "EUR"})  # returns the account if it exists
            do(user, what)
        except Refused as why:
            self.answer(409, "Nothing was paid: " + html.escape(str(why)))
        except ValueError as why:
            self.answer(400, html.escape(str(why)))
        except OSError as why:
            self.answer(503, "Please submit the form again: " + html.escape(str(why)))

    def do_GET(self):
        self.serve(lambda user, _: self.answer(200, page(user)))

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.serve(lambda user, what: (act(user, what, form.get("id", ""), form.get("drawn", "")), self.answer(303, location="/" + user)))

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    server = http.server.ThreadingHTTPServer(("127.0.0.1", PORT), Shop)
    print(f"http://127.0.0.1:{server.server_address[1]}/ann", flush=True)
    server.serve_forever()
