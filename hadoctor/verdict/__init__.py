"""The verdict: would this cluster survive the loss of a node? `hadoctor.scheduler` answers.

* `clusters` simulates every configuration of a run; `survive` one of them.
* `quorum` and `fencing` add what the scheduler cannot know: whether the remaining nodes have quorum, and
  whether a lost node can be fenced at all.
* `types` is the verdict itself.
"""
