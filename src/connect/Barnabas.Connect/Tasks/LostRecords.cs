using System.Globalization;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>Records that were neither delivered, dead-lettered nor dropped on purpose.</summary>
/// <param name="Count">Their number. A change of a log that hides how many records it removed adds a reason, but nothing to the count.</param>
/// <param name="LastReason">The latest cause, as a sentence.</param>
/// <param name="LastAt">The time of that cause.</param>
internal sealed record LostRecords(long Count, string LastReason, DateTimeOffset LastAt)
{
    /// <summary>Parses the result of <see cref="ToFields"/>; null if a field is missing.</summary>
    public static LostRecords? Parse(IReadOnlyDictionary<object, object?> fields) =>
        fields.GetValueOrDefault("count") is long count
        && fields.GetValueOrDefault("last_reason") is string reason
        && DateTimeOffset.TryParse(fields.GetValueOrDefault("last_at") as string, CultureInfo.InvariantCulture, out var time)
            ? new(count, reason, time)
            : null;

    /// <summary>Adds another loss, whose reason wins unless it is older.</summary>
    public static LostRecords Sum(LostRecords? first, LostRecords second) =>
        first is null ? second : (first.LastAt > second.LastAt ? first : second) with { Count = first.Count + second.Count };

    /// <summary>The fields of <c>lost</c> in the REST API and in storage. Each value is a <c>long</c> or a string.</summary>
    public IEnumerable<(string Name, object Value)> ToFields() => [("count", Count), ("last_reason", LastReason), ("last_at", Waiting.Format(LastAt))];
}

/// <summary>Keeps the losses of tasks beyond their lifetime. Thread-safe. Its tasks never fail, and end when the change is stored or overdue.</summary>
internal interface ILossLedger
{
    Task AddAsync(ConnectorTaskId task, LostRecords loss);

    /// <summary>Records the ID of a topic that a sink reads. Another ID than the last one means that the topic was re-created.</summary>
    Task OnInputAsync(ConnectorTaskId task, string topic, Uuid topicId);
}
