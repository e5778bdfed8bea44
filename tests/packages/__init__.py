"""The .deb, the .rpm, the zip, the portable archive and the web pages."""
