"""Masks the values of a configuration that a report shows outside its findings."""

from hadoctor.util.secrets import mask_named_secrets


def masked(text: str, *, errors: str = "surrogatepass") -> str:
    """Returns a text without secrets. Even a name can have one, as corosync reads a comment behind it as a
    part of it. `errors` treats the bytes that were not UTF-8, as in `str.encode`."""
    return mask_named_secrets(text.encode(errors=errors)).decode(errors="replace")
