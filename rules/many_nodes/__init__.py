SCOPE = "peers"
