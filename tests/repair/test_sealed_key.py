"""Whoever records both connections, as sudo's log may, still cannot read the key."""

from hadoctor.repair.on_node.sealed_key import KeyExchange, seal

KEY = bytes(range(256))


def test_only_the_receiver_can_open_a_sealed_key():
    receiver, third_party = KeyExchange(), KeyExchange()
    sealed = seal(KEY, receiver.public_number)
    assert receiver.apply_pad(sealed.data, sealed.sender) == KEY
    for overheard in (sealed.sender, receiver.public_number):
        third_party.public_number = receiver.public_number
        assert third_party.apply_pad(sealed.data, overheard) != KEY


def test_no_pad_is_used_twice():
    receiver = KeyExchange().public_number
    assert seal(KEY, receiver).data != seal(KEY, receiver).data
