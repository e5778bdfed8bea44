"""The reasons for an unknown fact which mean that there is nothing to check."""

from hadoctor.facts import Missing, Unknown

NO_DRBD = Unknown("the kernel module of DRBD is not loaded")
NOT_PASTED = Unknown("only for pasted output of a status command", Missing.NOT_GIVEN)
NOTHING_TO_CHECK = (NO_DRBD, NOT_PASTED)
