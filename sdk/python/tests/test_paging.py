from urllib.parse import parse_qsl, urlsplit

import pytest

from raftbank import IncompleteError, UnavailableError


def sent(script, name):
    return [dict(parse_qsl(urlsplit(request.target).query)).get(name) for request in script.requests]


def test_pages_are_fetched_lazily_with_their_filters_and_past_empty_ones(bank, script):
    script.replies = [
        {"transfers": [{"id": "a"}], "next": "1"},
        {"transfers": [], "next": "2"},
        {"transfers": [{"id": "b"}]},
    ]
    found = bank.iter_search_transfers(metadata={"order": "7"})
    assert not script.requests
    assert next(found) == {"id": "a"}
    assert found.page["next"] == "1"
    assert list(found) == [{"id": "b"}]
    assert sent(script, "after") == [None, "1", "2"]
    assert sent(script, "metadata[order]") == ["7"] * 3


@pytest.mark.parametrize("field", ["silent", "behind"])
def test_incomplete_search_raises_unless_read_by_page(bank, script, field):
    script.replies = [{"transfers": [{"id": "a"}], field: ["C2"]}]
    found = bank.iter_search_transfers()
    with pytest.raises(IncompleteError, match="C2") as raised:
        next(found)
    assert list(found.pages()) == [raised.value.page] == script.replies


def test_search_with_allow_partial_yields_what_it_has(bank, script):
    script.replies = [{"transfers": [{"id": "a"}], "silent": ["C2"], "next": "1"}, {"transfers": [], "silent": ["C2"]}]
    assert list(bank.iter_search_transfers(allow_partial=True)) == [{"id": "a"}]
    assert sent(script, "allow_partial") == ["true", "true"]


def test_event_position_never_passes_an_undelivered_event(bank, script):
    script.replies = [
        {"events": [], "next": "1", "more": True},
        {"events": [{"after": "2"}, {"after": "3"}], "next": "4"},
        {"events": [], "next": "5"},
    ]
    events = bank.iter_events(after="0")
    assert events.after == "0"
    assert [events.after for _ in events] == ["2", "4"]
    assert events.after == "5"


def test_feed_does_not_end_quietly_while_a_cluster_is_silent(bank, script):
    script.replies = [{"events": [], "next": "1", "silent": ["C2"]}]
    with pytest.raises(IncompleteError):
        list(bank.iter_events())


def test_follower_fixes_its_position_before_waiting_and_resumes_after_an_error(bank, script):
    script.replies = [
        {"events": [], "next": "1", "silent": ["C2"]},
        404,
        {"events": [{"after": "2"}], "next": "2"},
    ]
    events = bank.with_options(deadline=1).iter_events(after="now", follow=True)
    with pytest.raises(UnavailableError):
        next(events)
    assert next(events) == {"after": "2"}
    assert sent(script, "after") == ["now", "1", "1"]
    assert sent(script, "wait") == ["0", "25", "25"]
    assert script.requests[-1].timeout == 26
