SCOPE = "fleet"
