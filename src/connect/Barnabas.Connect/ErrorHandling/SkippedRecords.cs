using System.Diagnostics.Metrics;
using Barnabas.Connect.Tasks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>Counts and logs the records that one task skips, so that no skip is silent. Thread-safe.</summary>
internal sealed class SkippedRecords(ConnectorTaskId task, ErrorOptions options, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long _count;
    private long? _warnedAt;

    public void Publish(Meter? meter) =>
        meter?.CreateObservableCounter("records_skipped", () => Volatile.Read(ref _count), description: "Bad records that the task has skipped.");

    /// <param name="record">The record's position.</param>
    /// <param name="failure">The failure. Its message may quote the record, so logging it needs <c>errors.log.enable</c>.</param>
    public void Add(string record, RecordFailure failure)
    {
        var (stage, count) = (ErrorStages.NameOf(failure.Stage), Interlocked.Increment(ref _count));
        if (options is { IsLogged: true, LogsMessages: true })
            TaskLogMessages.NamedRecordSkipped(logger, task, record, stage, failure.PluginName, failure.Error.Message);
        else if (options.IsLogged)
            TaskLogMessages.RecordSkipped(logger, task, stage, failure.PluginName, failure.Error.Message);
        else if (IsWarningDue())
            TaskLogMessages.SkippingRecords(logger, task, stage, failure.PluginName, count);
    }

    public void LogTotal()
    {
        if (Volatile.Read(ref _count) is > 0 and var count)
            TaskLogMessages.SkippedTotal(logger, task, count);
    }

    private bool IsWarningDue()
    {
        lock (_gate)
        {
            if (_warnedAt is { } last && time.GetElapsedTime(last) < WarningInterval)
                return false;
            _warnedAt = time.GetTimestamp();
            return true;
        }
    }
}
