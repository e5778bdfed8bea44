"""Benchmarks: hadoctor against the tools that people use instead, mostly as ratios of CPU time.

`make bench` runs all parts, `python -m bench PART...` some of them. The programs that are compared take
turns on one machine, so that only the ratios matter. The results are in docs/figures.md.
"""
