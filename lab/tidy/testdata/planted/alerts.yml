# The first two exist: docs/page.md#limits, and "The id of a
# payment" in
# docs/page.md.
# See docs/nowhere.md.
# See docs/page.md#nowhere.
# See docs/page.md,
# "Nowhere".
# See "Limits" in README.md.
