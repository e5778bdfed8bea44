"""Rules that check the settings that cloud platforms require."""

SCOPE = "cloud"
