using System.Collections.Concurrent;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Herding;

/// <summary>The record counts of the tasks that run on this worker, which are newer than those in the status store. Thread-safe.</summary>
internal sealed class LocalCounts
{
    private readonly ConcurrentDictionary<ConnectorTaskId, RecordLedger> _ledgers = [];

    public void Add(ConnectorTaskId task, RecordLedger ledger) => _ledgers[task] = ledger;

    public void RemoveIfClosed(ConnectorTaskId task)
    {
        if (_ledgers.TryGetValue(task, out var ledger) && ledger.IsClosed)
            _ledgers.TryRemove(KeyValuePair.Create(task, ledger));
    }

    /// <summary>Returns a stored status with the current counts, if the task runs on this worker.</summary>
    public Status Refresh(ConnectorTaskId task, Status status) =>
        status is { State: RunState.Running or RunState.Paused, Records: not null } && _ledgers.GetValueOrDefault(task) is { IsClosed: false } ledger
            ? status with
            {
                Records = ledger.Snapshot(),
            }
            : status;
}
