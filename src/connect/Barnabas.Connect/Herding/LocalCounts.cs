using System.Collections.Concurrent;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Herding;

/// <summary>The record counts of the tasks that run on this worker, which are newer than those in the status store. Thread-safe.</summary>
internal sealed class LocalCounts(TimeProvider time)
{
    private readonly ConcurrentDictionary<ConnectorTaskId, RecordLedger> _ledgers = [];
    private readonly ConcurrentDictionary<string, long> _lastDeadLetters = [];

    public void Add(ConnectorTaskId task, RecordLedger ledger)
    {
        ledger.DeadLettered = () => _lastDeadLetters[task.Connector] = time.GetTimestamp();
        _ledgers[task] = ledger;
    }

    /// <summary>The time since a connector's latest dead letter on this worker, even if that task has ended; null if there is none.</summary>
    public TimeSpan? DeadLetterAgeOf(string connector) => _lastDeadLetters.TryGetValue(connector, out var at) ? time.GetElapsedTime(at) : null;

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
