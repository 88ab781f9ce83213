using System.Collections;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>A row's source offset. The map is built lazily, because the worker reads only the last offset before a commit.</summary>
/// <param name="rows">Provides the key columns.</param>
/// <param name="start">The position at which the row's query started, whose witnesses also apply to the row.</param>
/// <param name="incrementing">The row's incrementing value, or null.</param>
/// <param name="time">The row's time; null for none.</param>
/// <param name="row">The row that contains the key; null if the offset has no key.</param>
internal sealed class RowOffset(IncrementalQueryCriteria rows, TablePosition start, long? incrementing, string? time, Struct? row)
    : IReadOnlyDictionary<string, object?>
{
    private Dictionary<string, object?>? _map;

    public TablePosition Position
    {
        get
        {
            var position = start with { Incrementing = Incrementing, Time = Time, Key = row is null ? null : rows.KeyOf(row) };
            return position with { Recent = Recent?.TextFor(position) };
        }
    }

    /// <summary>The recent rows up to this one. It is set before the offset is given to a record.</summary>
    public RecentWitness? Recent { get; set; }

    /// <summary>A hash that only the rows with this offset have.</summary>
    public long Hash => rows.AddKeyHash(OffsetHash.Add(OffsetHash.Add(0, Incrementing), Time), row);

    public int Count => Map.Count;

    public IEnumerable<string> Keys => Map.Keys;

    public IEnumerable<object?> Values => Map.Values;

    public object? this[string key] => Map[key];

    private long? Incrementing => incrementing;

    private string? Time => time;

    private Dictionary<string, object?> Map => _map ??= Position.ToMap(rows.Dialect);

    /// <summary>Whether another row has the same offset. An offset that contains a primary key is unique.</summary>
    public bool IsSharedWith(RowOffset? other) => row is null && other is not null && other.Incrementing == Incrementing && other.Time == Time;

    public bool ContainsKey(string key) => Map.ContainsKey(key);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out object? value) => Map.TryGetValue(key, out value);

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => Map.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
