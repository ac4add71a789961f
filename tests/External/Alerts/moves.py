"""Checks all alert rules and dashboard queries with promtool while a node moves, and so has two labels "instance"."""
import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parents[3] / 'docs/operations/monitoring'
ALERTS = set(re.findall(r'- alert: (\w+)', (FOLDER / 'alerts.yaml').read_text()))
GROUP = 'paxos_group="default",'
MOVE_MINUTE, END_MINUTE = 20, 40
Json = dict[str, Any]

# The name, the labels, and the values of a healthy and of a faulty node. A value with + grows by that much in each minute.
METRICS = [
    ('node_notices', '', '0', '1'),
    ('notices', 'paxos_topic="certificates"', '0', '1'),
    ('node_sent_messages_total', '', '+60', '+60'),
    ('healing_missing_voters', '', '0', '1'),
    ('log_leader', GROUP, '1', '0'),
    ('log_quorum_connected', GROUP, '1', '0'),
    ('log_silent_voters', GROUP, '0', '1'),
    ('log_leader_changes_total', GROUP, '0', '+2'),
    ('log_chosen_slot', GROUP, '400000', '400000'),
    ('log_applied_slot', GROUP, '400000', '300000'),
    ('log_trimmed_slot', GROUP, '250000', '0'),
    ('log_problem', GROUP, '0', '1'),
    ('log_replicas_differ', GROUP, '0', '1'),
    ('log_pending_calls', GROUP, '5', '5'),
    ('log_queue_size_bytes', GROUP, '5', '5'),
    ('log_idempotency_keys', GROUP, '60', '90'),
    ('log_idempotency_capacity', GROUP, '100', '100'),
    ('log_commands_total', GROUP + 'paxos_outcome="overloaded"', '0', '+5'),
    ('log_reads_total', GROUP + 'paxos_outcome="overloaded"', '0', '+5'),
    ('port_refusals_total', 'paxos_port="http",paxos_limit="max-connections"', '0', '+1'),
    ('journal_size_bytes', '', '5', '5'),
    ('disk_free_space_bytes', '', '9000000000', '1000'),
    ('decisions_disk_room_bytes', '', '8000', '0'),
    ('decisions_disk_reserve_bytes', '', '1000', '1000'),
    ('state_size_bytes', GROUP, '60', '90'),
    ('state_quota_bytes', '', '100', '100'),
    ('storage_damaged_files', '', '0', '1'),
    ('snapshot_failures_total', GROUP, '0', '+1'),
    ('snapshot_written_bytes_total', GROUP, '+60', '+60'),
    *((f'{name}_duration_seconds_bucket', f'{GROUP}{stage}le="{bound}"', '+100', faulty)
      for name, stage in (('journal_persist', ''), ('log_stage', 'paxos_stage="call",'))
      for bound, faulty in (('0.1', '0'), ('5', '+100'), ('+Inf', '+100'))),
]
# The end of the old series, and the minutes until the new one begins. Without a stale marker, the old one stays visible for 5 minutes.
MOVES = {'at once': ('stale', 0), 'with an overlap': ('', 0), 'with a gap': ('stale', 1)}
# These alerts wait a minute at most, so they do not bridge a gap.
QUICK = {'PaxosNoLeader', 'PaxosNoQuorum', 'PaxosProblem', 'PaxosReplicasDiffer'}


def series(name: str, labels: str, node: str, instance: str, values: str) -> Json:
    return {'series': f'paxos_{name}{{paxos_cluster="shop",paxos_node="{node}",instance="{instance}",{labels}}}', 'values': values}


def samples(value: str, count: int) -> str:
    return f'{"0" if value[0] == "+" else ""}{value}x{count - 1}'


def moving(name: str, labels: str, value: str, move: str, last: str = '') -> list[Json]:
    end, gap = MOVES[move]
    old = f'{samples(value, MOVE_MINUTE - 1)} {last}' if last else samples(value, MOVE_MINUTE)
    return [
        series(name, labels, 'a', 'old', f'{old} {end}'.strip()),
        series(name, labels, 'a', 'new', f'_x{MOVE_MINUTE + gap} {samples(value, END_MINUTE)}')]


def node(move: str, is_faulty: bool) -> list[Json]:
    """Node a moves. Node b stays, and reports what all members know."""
    result = [*moving('node_running', '', '1', move), series('node_running', '', 'b', 'other', '1x60')]
    for name, labels, *values in METRICS:
        result += moving(name, labels, values[is_faulty], move)
        if name in ('log_chosen_slot', 'log_silent_voters', 'healing_missing_voters'):
            result.append(series(name, labels, 'b', 'other', samples(values[is_faulty], 60)))
    return result


def fire_once(alerts: set[str], minutes: range) -> list[Json]:
    expected = [{'labels': f'{{alertname="{alert}"}}', 'value': 1} for alert in sorted(alerts)]
    query = 'count by (alertname) (ALERTS{alertstate="firing"})'
    return [{'expr': query, 'eval_time': f'{minute}m', 'exp_samples': expected} for minute in minutes]


def dashboard() -> Iterator[Json]:
    """Each query draws one line for the node, and a gauge keeps its value."""
    for text in re.findall(r'"expr": (".*")', (FOLDER / 'grafana-dashboard.json').read_text()):
        query = json.loads(text).replace('$cluster', 'shop').replace('$group', '.*').replace('$__rate_interval', '5m')
        window = f'({query})[15m:1m]'
        at = f'{MOVE_MINUTE + 10}m'
        yield {'expr': f'count(count_over_time({window}))', 'eval_time': at, 'exp_samples': [{'labels': '{}', 'value': 1}]}
        if 'rate(' not in query:
            yield {'expr': f'changes({window}) > 0', 'eval_time': at, 'exp_samples': []}


def cases(move: str) -> Iterator[tuple[str, list[Json], list[Json]]]:
    around = range(MOVE_MINUTE - 1, END_MINUTE)
    yield 'a healthy node', node(move, False), [*fire_once(set(), around), *dashboard()]
    faults = ALERTS - {'PaxosClusterDown', 'PaxosNoMetrics', 'PaxosNodeNotRunning', 'PaxosRolloutIncomplete'}
    if MOVES[move][1]:
        expected = fire_once(faults - QUICK, around[1:2]) + fire_once(faults, around[3:])
    else:
        expected = fire_once(faults, around)
    yield 'a node with all faults', node(move, True), expected
    yield 'a refused node', moving('node_running', '', '0', move), fire_once({'PaxosNodeNotRunning'}, around)
    cured = moving('node_running', '', '1', move)
    for name, labels, healthy, faulty in METRICS:
        if not name.endswith(('_total', '_bucket', 'replicas_differ', 'free_space_bytes')):
            cured += moving(name, labels, healthy, move, last=faulty)
    yield 'a node with faults only in its last scrape', cured, fire_once(set(), around)


def main() -> int:
    tests = [
        {'name': f'{name} moves {move}', 'interval': '1m', 'input_series': inputs, 'promql_expr_test': expected}
        for move in MOVES for name, inputs, expected in cases(move)]
    with tempfile.NamedTemporaryFile('w', suffix='-moves.yaml') as file:
        json.dump({'rule_files': [str(FOLDER / 'alerts.yaml')], 'tests': tests}, file)
        file.flush()
        return subprocess.run(['promtool', 'test', 'rules', file.name]).returncode


if __name__ == '__main__':
    sys.exit(main())
