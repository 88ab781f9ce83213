using System.Runtime.InteropServices;
using System.Text.Json;
using Json.Pointer;

namespace Barnabas.Connect.Http.Source;

/// <summary>
/// Selects the new records of one entity's responses for <see cref="OffsetMode.Increasing"/>. Performs no I/O. Not thread-safe.
/// <list type="bullet">
/// <item>A record above the offset is new, and a record below it is not.</item>
/// <item>At the offset, as many records are new as exceed the number already delivered. With ID fields, those whose IDs were not delivered are new.</item>
/// </list>
/// Only the offset determines how many records are new. Earlier responses, which a restart loses, break ties and trigger warnings.
/// </summary>
/// <param name="ids">The pointers to the ID fields; empty for none.</param>
/// <param name="sendsOffset">Whether requests contain the offset.</param>
internal sealed class IncreasingOffsets(IReadOnlyList<JsonPointer> ids, bool sendsOffset)
{
    public const string BelowOffsetWarning =
        "All records of a response are below the offset, and were not delivered. If a clock or counter was reset or has jumped, "
        + "stop the connector, lower or delete this offset through the REST API, and resume the connector.";

    public const string LateRecordsWarning =
        "A response has new records below the offset, which were not delivered. Use an offset field that increases in order of arrival, "
        + "or poll each device as an entity. If a clock or counter was reset, stop the connector and lower this offset through the REST API.";

    public const string EqualValuesWarning =
        "A response has new or changed records at the offset, which were not delivered. "
        + $"Set {HttpSourceConfig.IdPointersKey} to the fields that identify a record.";

    public const string TooManyIdsWarning =
        "More records have the offset's value than the offset can store IDs for, so they are only counted. Use a more precise offset field.";

    private readonly string? _idFields = ids.Count == 0 ? null : string.Join(',', ids);
    private readonly FieldHistory _fields = new();
    private readonly ResponseCoverage _coverage = new(sendsOffset);
    private Dictionary<(object Value, string Id), int>? _previousCounts;
    private bool _isDescending;

    public Selection Select(IReadOnlyList<Candidate> response, RecordOffset stored)
    {
        var kind = OffsetKind.Of(stored.Value, response.Select(record => record.Value));
        var byValidity = response.ToLookup(record => kind.Contains(record.Value));
        List<Candidate> invalid = [.. byValidity[false]];
        List<Candidate> valid = [.. byValidity[true]];
        if (valid.Count == 0)
            return new([], invalid, stored, invalid.Count > 0 ? OffsetKind.MismatchWarning : null);
        if (RecordOffset.Compare(valid[0].Value, valid[^1].Value) is not 0 and var direction)
            _isDescending = direction > 0;

        var start =
            !kind.Contains(stored.Value) ? RecordOffset.None
            : stored.IdFields == _idFields ? stored
            : new RecordOffset(stored.Value, null);
        var bySide = valid.ToLookup(record => Math.Sign(RecordOffset.Compare(record.Value, start.Value)));
        List<Candidate> equal = [.. bySide[0]];
        List<Candidate> above = [.. bySide[1].OrderBy(record => record.Value, RecordOffset.Order).ThenBy(ArrivalOf)];

        // An offset without a count, such as one that a user has set, covers the records that exist at its value.
        if (start.Count is null && equal.Count > 0)
            start = Advance(start with { Seen = null }, equal);
        var (added, warning) = SelectAtOffset(equal, start);
        var highest = above.Count == 0 ? equal : above.FindAll(record => RecordOffset.Compare(record.Value, above[^1].Value) == 0);
        var reached = above.Count == 0 ? Advance(start, added) : Advance(new RecordOffset(above[^1].Value, null), highest);
        _fields.Remember(highest.Select(record => record.Json), isComplete: highest.Count == reached.Count);

        var hasSeveralValues = valid.Exists(record => RecordOffset.Compare(record.Value, valid[0].Value) != 0);
        var coverageWarning = _coverage.Check(response.Count, bySide[-1].Count(), equal.Count, added.Count + above.Count, hasSeveralValues);
        var hasLateRecords = DetectLateRecords(valid, bySide[-1]);
        warning =
            highest.Count == 0 ? BelowOffsetWarning
            : hasLateRecords ? LateRecordsWarning
            : warning ?? coverageWarning;
        return new([.. added.OrderBy(ArrivalOf), .. above], invalid, reached, warning);
    }

    private int ArrivalOf(Candidate record) => _isDescending ? -record.Index : record.Index;

    private RecordOffset Advance(RecordOffset offset, List<Candidate> delivered) =>
        delivered.Count == 0
            ? offset
            : offset with
            {
                Count = (offset.Count ?? 0) + delivered.Count,
                Seen = [.. (offset.Seen ?? []).Concat(delivered.Select(HashOf)).Take(RecordOffset.MaxSeen)],
                IdFields = _idFields,
            };

    private (List<Candidate> Added, string? Warning) SelectAtOffset(List<Candidate> equal, RecordOffset start)
    {
        // Each hash matches one record, because identical records can be distinct readings.
        var unmatched = (start.Seen ?? []).CountBy(hash => hash).ToDictionary();
        var unseen = equal.FindAll(record => CollectionsMarshal.GetValueRefOrAddDefault(unmatched, HashOf(record), out _)-- <= 0);
        var hasAllHashes = start.Count is not > RecordOffset.MaxSeen;
        if (ids.Count > 0 && hasAllHashes)
            return (unseen, null);

        // If a field changes with each request, delivered records are also unseen. They have fewer unknown fields, and are at the older end of the response.
        var excess = Math.Max(0, equal.Count - (start.Count ?? 0));
        List<Candidate> added = [.. unseen.OrderByDescending(record => _fields.CountUnknown(record.Json)).ThenByDescending(ArrivalOf).Take(excess)];

        // An unchanged record, or a change in a stable field, shows that no such field explains the remaining ones.
        var isReplaced = _fields.DetectReplacement(equal.ExceptBy(added.Select(record => record.Index), record => record.Index).Select(record => record.Json));
        var hasRemainder = hasAllHashes && unseen.Count > excess && (unseen.Count < equal.Count || isReplaced);
        var warning =
            ids.Count > 0 ? TooManyIdsWarning
            : hasRemainder ? EqualValuesWarning
            : null;
        return (added, warning);
    }

    // Compares with the previous response, and remembers this one.
    private bool DetectLateRecords(List<Candidate> valid, IEnumerable<Candidate> below)
    {
        var (previous, counts) = (_previousCounts, valid.CountBy(KeyOf).ToDictionary());
        _previousCounts = counts;
        return previous is not null && below.Select(KeyOf).Any(key => counts[key] > previous.GetValueOrDefault(key));

        (object, string) KeyOf(Candidate record) => (record.Value, ids.Count == 0 ? "" : HashOf(record));
    }

    private string HashOf(Candidate record) =>
        ids.Count == 0
            ? RecordOffset.HashOf(JsonMarshal.GetRawUtf8Value(record.Json))
            : RecordOffset.HashOf(string.Concat(ids.Select(id => $"{id.Evaluate(record.Json)}").Select(part => $"{part.Length}:{part}")));

    /// <summary>A record of a response.</summary>
    /// <param name="Index">Its position in the response.</param>
    /// <param name="Value">The value of its offset field.</param>
    /// <param name="Json">Its content.</param>
    internal sealed record Candidate(int Index, object Value, JsonElement Json);

    /// <summary>The result for a response.</summary>
    /// <param name="Fresh">The new records, in offset order.</param>
    /// <param name="Invalid">The records whose value is a placeholder, or cannot be compared with the offset.</param>
    /// <param name="Reached">The offset after the response.</param>
    /// <param name="Warning">The reason why records may be missing, or null.</param>
    internal sealed record Selection(List<Candidate> Fresh, List<Candidate> Invalid, RecordOffset Reached, string? Warning);
}
