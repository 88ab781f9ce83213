using System.Diagnostics.Metrics;
using Barnabas.Connect.Data;
using Barnabas.Connect.Elasticsearch.Bulk;
using Barnabas.Connect.Elasticsearch.Documents;
using Barnabas.Connect.Elasticsearch.Settings;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Elasticsearch;

/// <summary>
/// Acknowledges, skips or dead-letters records according to the <c>behavior.on.*</c> and <c>errors.*</c> settings. A method returns false if its record
/// must fail the task, which <see cref="ThrowIfFailed"/> does after the put has written the other documents. Belongs to one task.
/// </summary>
internal sealed class RecordOutcomes(SinkConfig config, SinkTaskContext context)
{
    private readonly Tally _conflicts = new(context, "version_conflicts", "Writes that found a document with the same or a higher version.");
    private readonly Tally _missingValues = new(context, "unchanged_values_missing", "Writes that lacked the stored value of an unchanged field.");
    private ConnectException? _failure;

    /// <summary>The number of records that have an outcome.</summary>
    public long Count { get; private set; }

    /// <summary>Discards the failure of a put that is retried, whose record may now belong to another task. Returns <see cref="Count"/>.</summary>
    public long BeginPut()
    {
        _failure = null;
        return Count;
    }

    /// <exception cref="ConnectException">A record is at fault, and is not tolerated.</exception>
    public void ThrowIfFailed()
    {
        if (_failure is not null)
            throw _failure;
    }

    public bool Acknowledge(SinkRecord record)
    {
        context.Acknowledge(record);
        Count++;
        return true;
    }

    public void Delivered(List<Change> changes)
    {
        foreach (var change in changes)
            Acknowledge(change.Record);
    }

    public bool Skip(SinkRecord record, string reason, bool warns = false)
    {
        if (warns)
            SearchLogMessages.RecordSkipped(context.Logger, record.FormatLocation(), reason);
        context.Skip(record, reason);
        return Acknowledge(record);
    }

    /// <summary>Drops a bad record, which counts as lost.</summary>
    public bool Discard(SinkRecord record, string reason, bool warns)
    {
        if (warns)
            SearchLogMessages.RecordSkipped(context.Logger, record.FormatLocation(), reason);
        context.Discard(record, reason);
        return Acknowledge(record);
    }

    /// <summary>Handles a record that cannot become a document.</summary>
    public bool Invalid(SinkRecord record, DataException error, bool isKeyAtFault)
    {
        var setting =
            config.Values.GetBoolean(SinkKeys.DropInvalid) ? SinkKeys.DropInvalid
            : !isKeyAtFault && config.OnMalformed != Behavior.Fail ? SinkKeys.Malformed
            : null;
        return context.Errants is null && setting is not null
            ? Discard(record, $"{setting} skips a record if {error.Message}.", setting == SinkKeys.DropInvalid || config.OnMalformed == Behavior.Warn)
            : Reject(record, $"cannot become a document: {error.Message}.");
    }

    /// <summary>Handles a record whose document the server has rejected.</summary>
    public bool Malformed(Change change, ItemResult result) =>
        context.Errants is null && config.OnMalformed != Behavior.Fail
            ? Discard(
                change.Record,
                $"{change.Index} rejected it with {result.Summary}, and {SinkKeys.Malformed} skips it.",
                config.OnMalformed == Behavior.Warn
            )
            : Reject(change.Record, $"was rejected by {change.Index}: {result}");

    /// <summary>Handles records that had a version conflict and must not overwrite their document.</summary>
    public bool Outdated(List<Change> changes)
    {
        var reason = changes[0].Mode switch
        {
            WriteMode.RisingVersion => "A record of another partition with a later timestamp has written the document.",
            WriteMode.CreateByKey when changes[0].Id is null => "The time series has a document with its dimensions and timestamp.",
            WriteMode.CreateByKey => "The data stream has a document with its key. Set key.ignore=true to keep all records of a key.",
            WriteMode.HeaderVersion => $"The document has the same or a higher version than its {SinkKeys.VersionHeader}.",
            _ => $"The document's version is above its offset. If the record is newer, set {SinkKeys.Conflicts}=overwrite and replay it.",
        };
        CountConflict(changes[^1], "The stored document is kept.");
        return changes.TrueForAll(change =>
            config.OnConflict switch
            {
                Behavior.Fail => Fail(change.Record, $"had a version conflict, and {SinkKeys.Conflicts} is fail. {reason}"),
                Behavior.Report => Reject(change.Record, $"had a version conflict. {reason}"),
                _ => Skip(change.Record, $"A record had a version conflict in {change.Index}. {reason}", config.OnConflict == Behavior.Warn),
            }
        );
    }

    /// <summary>Applies <c>errors.tolerance</c> to a record that is at fault.</summary>
    public bool Reject(SinkRecord record, string predicate)
    {
        if (context.Errants is null)
            return Fail(record, predicate);
        // The worker commits no offset until the report is stored.
        _ = context.Errants.ReportAsync(record, ErrorOf(record, predicate));
        return Acknowledge(record);
    }

    public void CountConflict(Change change, string action)
    {
        if (_conflicts.Add() is { } count)
            SearchLogMessages.VersionConflict(context.Logger, change.Record.FormatLocation(), change.Index, count, action);
    }

    public void CountMissingValue(Change change)
    {
        if (_missingValues.Add() is { } count)
            SearchLogMessages.UnchangedValueMissing(context.Logger, change.Record.FormatLocation(), change.Index, count);
    }

    private static ConnectException ErrorOf(SinkRecord record, string predicate) => new($"The record at {record.FormatLocation()} {predicate}");

    private bool Fail(SinkRecord record, string predicate)
    {
        const string Remedy =
            "Later records may already be written, and a restart does not repeat them. If you replace the index, stop the connector and reset its offsets.";
        _failure ??= ErrorOf(record, $"{predicate.TrimEnd('.')}. {Remedy}");
        return false;
    }

    /// <summary>A metric whose events are logged at most once per minute.</summary>
    private sealed class Tally(SinkTaskContext context, string name, string description)
    {
        private readonly Counter<long> _counter = context.Metrics.CreateCounter<long>(name, description: description);
        private long _count;
        private long? _loggedAt;

        /// <summary>Counts an event, and returns the total if it is to be logged.</summary>
        public long? Add()
        {
            _counter.Add(1);
            _count++;
            if (_loggedAt is { } last && context.Time.GetElapsedTime(last) < TimeSpan.FromMinutes(1))
                return null;
            _loggedAt = context.Time.GetTimestamp();
            return _count;
        }
    }
}
