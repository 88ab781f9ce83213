using System.Globalization;

namespace Barnabas.Connect.Tasks;

/// <summary>The outcomes of the records that a task instance has read since it started. A record that is processed again is counted again.</summary>
public sealed record RecordCounts
{
    /// <summary>The sum of the other counts. It decreases if buffered records are discarded in order to be read again, as in a rebalance.</summary>
    public long Read => Delivered + Filtered + DeadLettered + Skipped + Buffered;

    /// <summary>The records that the destination has stored.</summary>
    public long Delivered { get; init; }

    /// <summary>The records that a transform has dropped.</summary>
    public long Filtered { get; init; }

    /// <summary>The records that the dead letter topic has stored.</summary>
    public long DeadLettered { get; init; }

    /// <summary>The bad records that were discarded, and the records that the connector has ignored.</summary>
    public long Skipped { get; init; }

    /// <summary>The records that have no outcome yet.</summary>
    public long Buffered { get; init; }

    /// <summary>The reason for the latest skipped or dead-lettered record, or null.</summary>
    public string? LastSkipReason { get; init; }

    /// <summary>The time of <see cref="LastSkipReason"/>, or null.</summary>
    public DateTimeOffset? LastSkipAt { get; init; }

    /// <summary>The event that the buffered records wait for; null if there are none.</summary>
    public string? BufferWaitsFor { get; init; }

    /// <summary>The part of <see cref="Skipped"/> that the connector has dropped on purpose, such as tombstones.</summary>
    internal long Ignored { get; init; }

    /// <summary>Parses the result of <see cref="ToFields"/> from a status record.</summary>
    internal static RecordCounts Parse(IReadOnlyDictionary<object, object?> fields)
    {
        return new()
        {
            Delivered = Number("delivered"),
            Filtered = Number("filtered"),
            DeadLettered = Number("dead_lettered"),
            Skipped = Number("skipped"),
            Ignored = Number("ignored"),
            Buffered = Number("buffered"),
            LastSkipReason = Text("last_skip_reason"),
            LastSkipAt = DateTimeOffset.TryParse(Text("last_skip_at"), CultureInfo.InvariantCulture, out var time) ? time : null,
            BufferWaitsFor = Text("buffer_waits_for"),
        };

        long Number(string name) => fields.GetValueOrDefault(name) as long? ?? 0;
        string? Text(string name) => fields.GetValueOrDefault(name) as string;
    }

    /// <summary>The fields of <c>records</c> in the REST API and the status topic. Each value is a <c>long</c> or a string.</summary>
    internal IEnumerable<(string Name, object Value)> ToFields()
    {
        yield return ("read", Read);
        yield return ("delivered", Delivered);
        yield return ("filtered", Filtered);
        yield return ("dead_lettered", DeadLettered);
        yield return ("skipped", Skipped);
        yield return ("buffered", Buffered);
        if (LastSkipReason is not null)
            yield return ("last_skip_reason", LastSkipReason);
        if (LastSkipAt is { } time)
            yield return ("last_skip_at", Waiting.Format(time));
        if (BufferWaitsFor is not null)
            yield return ("buffer_waits_for", BufferWaitsFor);
        if (Ignored > 0)
            yield return ("ignored", Ignored);
    }
}
