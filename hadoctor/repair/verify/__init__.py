"""Says whether a change has helped, and whether anything is worse than before.

`verification` uses `recorded_actions`, `client_requests` and `outages`, and excuses `waiting_nodes`. It
ends in a `job_result`. `new_starts` waits for the next monitor of a retried resource, and `disabled_units`
finds what will not start at the next boot. `retries` judges a cleanup, and `commits` a change of the CIB from
a file."""
