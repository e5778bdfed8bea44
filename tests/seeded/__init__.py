"""Single mistakes in good configurations, with the real programs as the judge."""
