using System.Diagnostics.Metrics;
using Barnabas.Connect.Tasks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>Logs the bad records that one task tolerates, and explains them in its status, so that no skip is silent. Thread-safe.</summary>
internal sealed class SkippedRecords(ConnectorTaskId task, ErrorOptions options, RecordLedger records, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long _count;
    private long? _warnedAt;

    public void Publish(Meter? meter) =>
        meter?.CreateObservableCounter("records_skipped", () => Volatile.Read(ref _count), description: "Bad records that the task has skipped.");

    /// <param name="record">The record's position.</param>
    /// <param name="failure">The failure. Its message may quote the record, so logging it needs <c>errors.log.enable</c>.</param>
    /// <returns>The reason for the status.</returns>
    public string Add(string record, RecordFailure failure)
    {
        var (stage, count) = (ErrorStages.NameOf(failure.Stage), Interlocked.Increment(ref _count));
        var reason = Describe(record, failure);
        records.Explain(reason);
        if (options is { IsLogged: true, LogsMessages: true })
            TaskLogMessages.NamedRecordSkipped(logger, task, record, stage, failure.PluginName, failure.Error.Message);
        else if (options.IsLogged)
            TaskLogMessages.RecordSkipped(logger, task, stage, failure.PluginName, failure.Error.Message);
        else if (IsWarningDue())
            TaskLogMessages.SkippingRecords(logger, task, stage, failure.PluginName, count);
        return reason;
    }

    public void LogTotal()
    {
        if (Volatile.Read(ref _count) is > 0 and var count)
            TaskLogMessages.SkippedTotal(logger, task, count);
    }

    // More users can read a status than a log, so it quotes a record only with both settings.
    private string Describe(string record, RecordFailure failure)
    {
        var step = $"{ErrorStages.NameOf(failure.Stage)} by {failure.PluginName}";
        return options is { IsLogged: true, LogsMessages: true }
            ? $"{step} failed for the record {record}: {failure.Error.Message}"
            : $"{step} failed with {failure.Error.GetType().Name}. For the record and the error, set errors.log.enable and errors.log.include.messages to true.";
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
