"""How lists of addresses are read. The conformance suite has what a client does with them."""

from unittest import mock

import pytest

import orrery
from orrery._client.failover import Failover, WorkerUrls
from orrery._protocol.http import Response, urls_of


def test_the_variable_may_have_several_addresses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ORRERY_URL", "http://a/x,y , https://b")
    assert urls_of(None) == ["http://a/x,y", "https://b"]


@pytest.mark.parametrize(
    ("urls", "message"),
    [
        ([], "empty list"),
        (["http://a", "b:8080"], "must begin with http"),
        (["http://a:8080,b:8080"], "a comma that no http"),
        (["http://a, http://b/ ,"], "a comma that no http"),
    ],
)
def test_a_client_refuses_a_wrong_list(urls: list[str], message: str) -> None:
    with pytest.raises(orrery.UnsendableError, match=message):
        orrery.Client(urls)


def test_only_a_list_that_a_program_has_chosen_repeats_fewer_writes() -> None:
    urls = ["http://a", "http://b"]
    lost = orrery.UnreachableError("the answer was lost")
    answer = mock.Mock(Response, ok=True, body={"paused": True})
    with mock.patch.object(Failover, "send", side_effect=[lost, answer, lost]):
        assert orrery.Client(WorkerUrls(urls)).request("PUT", "/queue/a", {}) == answer.body
        with pytest.raises(orrery.UnreachableError):
            orrery.Client(urls).request("PUT", "/queue/a", {})
