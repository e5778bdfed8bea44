"""What is sent to a node must run under its Python, which may be 3.6. `test_world.py` runs it there."""

import ast

from hadoctor.collect.remote.agent_source import LOADER, PROBE_AGENT, module_source, module_sources
from hadoctor.collect.remote.plug_caller import PLUG_AGENT
from hadoctor.collect.remote.simulator import SIMULATION_AGENT
from hadoctor.repair.apply.sessions import AGENT
from hadoctor.repair.on_node.rollback_timer import TIMER_MODULE
from hadoctor.repair.on_node.standby_guard import GUARD_MODULE


def test_the_far_side_has_the_syntax_of_python_3_6():
    agents = (PROBE_AGENT, PLUG_AGENT, SIMULATION_AGENT, AGENT, TIMER_MODULE, GUARD_MODULE)
    for name in {LOADER}.union(*map(module_sources, agents)):
        for node in ast.walk(ast.parse(module_source(name), name, feature_version=(3, 6))):
            word = getattr(node, "attr", None) or getattr(node, "arg", None)
            assert word not in ("removeprefix", "removesuffix", "capture_output", "strict"), name
