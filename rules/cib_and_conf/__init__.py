SCOPE = "pair"
