"""Says whether a change has helped, and whether anything is worse than before.

`verification` uses `recorded_actions`, `client_requests` and `outages`, and excuses `waiting_nodes`. It
ends in a `job_result`. `retries` judges a cleanup, and `probes` the refresh before the end of maintenance."""
