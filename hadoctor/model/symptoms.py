"""What a symptom in the log means. Rules, also those of sites, import it from here."""

from hadoctor.logs.catalogue import known
from hadoctor.logs.complaints import AGENT_LEAD, LEAD, Complaint
from hadoctor.logs.explanation import Explanation, explained, explanation

__all__ = ["AGENT_LEAD", "LEAD", "Complaint", "Explanation", "explained", "explanation", "known"]
