import re
from pathlib import Path

import mirror
from steps import column, send_all


def test_code_in_the_readme(db, url, bank, monkeypatch):
    readme = (Path(__file__).parent.parent / "README.md").read_text()
    blocks = dict(re.findall(r"```(\w+)\n(.*?)```", readme, re.DOTALL))
    monkeypatch.setenv("DATABASE_URL", url)
    exec(blocks["python"], {})
    send_all(db, bank)
    mirror.catch_up(db, bank)
    results = [column(db, query) for query in blocks["sql"].splitlines()]
    assert results[-1] == [3750]
