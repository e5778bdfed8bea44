"""The conditions under which a planner withholds or softens a change, each beside an allowed case."""
