"""The figures that story.py must arrive at, worked out without raftbank and without model.py."""

from company import Line

Movements = dict[str, tuple[int, int]]  # the debits and credits of each account or group, in cents


def imported_year() -> Movements:
    bills = [90_00 + 1_37 * month for month in range(12)] + [40_00] * 12
    usage, vat = sum(bills), sum((bill * 119 + 50) // 100 - bill for bill in bills)
    top_ups, fees, hosting = 12 * (150_00 + 60_00), 12 * (2_50 + 1_15), 12 * 80_00
    return {
        "@bank:main": (10_000_00 + top_ups - fees, hosting),
        "@processor": (top_ups, top_ups),
        "@payable": (hosting, hosting),
        "@vat": (0, vat),
        "*:wallet": (usage + vat, top_ups),
        "@capital": (0, 10_000_00),
        "@revenue:usage": (0, usage),
        "@expense:fees": (fees, 0),
        "@expense:hosting": (hosting, 0),
    }


def last_month() -> Movements:
    top_ups, card_fees = 200_00 + 60_00 + 100_00, 3_25 + 1_15 + 1_75
    usage, plan, vat = 200_00 + 42_00 + 100_00, 10_00, 38_00 + 7_98 + 19_00 + 1_90
    refund, refunded_vat = 10_00, 1_90
    promotion, payout, chargeback, dispute_fee, bank_fee, hosting = 25_00, 50_00, 100_00, 15_00, 9_90, 95_00
    return {
        "@bank:main": (top_ups - card_fees, payout + chargeback + dispute_fee + bank_fee),
        "@processor": (top_ups + chargeback + dispute_fee, top_ups + chargeback + dispute_fee),
        "@payable": (0, hosting),
        "@payouts": (2 * payout, 2 * payout),
        "@vat": (refunded_vat, vat),
        "*:promo": (promotion, promotion),
        "*:wallet": (
            usage - promotion + plan + vat + 2 * payout + chargeback,
            top_ups + refund + refunded_vat + payout,
        ),
        "@revenue:plans": (0, plan),
        "@revenue:usage": (refund, usage),
        "@expense:fees": (card_fees + dispute_fee + bank_fee, 0),
        "@expense:hosting": (hosting, 0),
        "@expense:promotions": (promotion, 0),
    }


def this_month() -> Movements:
    return {
        "@payable": (0, 12_00),
        "@vat": (1_90, 1_90),
        "*:promo": (0, 5_00 + 25_00 + 2_50),
        "*:wallet": (11_90, 7_50 + 1_90),
        "@revenue:plans": (0, 10_00),
        "@revenue:usage": (10_00, 0),
        "@expense:hosting": (12_00, 0),
        "@expense:promotions": (5_00 + 25_00, 0),
    }


def trial_balances() -> list[dict[str, Line]]:
    """Returns those of the three periods. Each period opens with the closing balances of the one before."""
    reports, closing = [], dict[str, int]()
    for movements in imported_year(), last_month(), this_month():
        lines = {}
        for name in sorted(closing.keys() | movements.keys()):
            debits, credits = movements.get(name, (0, 0))
            closing[name] = closing.get(name, 0) + debits - credits
            if debits or credits or closing[name]:
                lines[name] = Line(debits, credits, closing[name])
        reports.append(lines)
    return reports


def net_income(lines: dict[str, Line]) -> int:
    return sum(line.credits - line.debits for name, line in lines.items() if name.startswith(("@revenue", "@expense")))
