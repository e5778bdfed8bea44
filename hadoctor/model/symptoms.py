"""What a symptom in the log means. Rules, also those of sites, import it from here."""

from hadoctor.logs.catalogue import known

__all__ = ["known"]
