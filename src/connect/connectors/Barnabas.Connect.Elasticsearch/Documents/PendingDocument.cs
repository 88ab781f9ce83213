using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Barnabas.Connect.Elasticsearch.Documents;

/// <summary>A document as the server has it. The version is 0 and the source is null if it does not exist.</summary>
internal readonly record struct StoredDocument(long Version, JsonObject? Source);

/// <summary>One item of a bulk request.</summary>
/// <param name="Change">The last change that it includes.</param>
/// <param name="Source">The document, or null for a delete.</param>
/// <param name="Version">The external version, or null.</param>
/// <param name="LacksValue">Whether an unchanged field had no stored value.</param>
internal readonly record struct BulkItem(Change Change, byte[]? Source, long? Version, bool LacksValue);

/// <summary>
/// The unwritten changes of one document, in order. Consecutive changes become one bulk item, and a document has one item in flight, so a partial failure
/// cannot reorder them. An accepted item has at least the version of every earlier attempt, so the server rejects a request that arrives late. No I/O.
/// </summary>
internal sealed class PendingDocument(Change first)
{
    /// <summary>Allows any nesting that a converter or the server allows.</summary>
    public static readonly JsonDocumentOptions ParseOptions = new() { MaxDepth = 1000 };

    private const int ActionBytes = 128;

    private readonly List<Change> _changes = [first];
    private int _maxRun = int.MaxValue;
    private bool _wasRejected;

    /// <summary>The oldest unwritten change.</summary>
    public Change Next => _changes[0];

    public bool IsDone => _changes.Count == 0;

    /// <summary>A version that the document is known to have had, which the next item must exceed unless it is superseded; -1 if there is none.</summary>
    public long KnownVersion { get; set; } = -1;

    /// <summary>Whether an item has had a conflict, so that <see cref="KnownVersion"/> is that of another writer.</summary>
    public bool HadConflict { get; set; }

    /// <summary>Whether the next item's version derives from the stored one, so that it would also replace a write of the partition's next owner.</summary>
    public bool Overrides => HadConflict || Next.Mode == WriteMode.Upsert;

    /// <summary>Whether a later record of another partition has written <see cref="KnownVersion"/>, so that the next item must not replace it.</summary>
    public bool IsSuperseded => Next.Mode == WriteMode.RisingVersion && KeyVersions.Supersedes(KnownVersion, HighestVersion(RunLength));

    /// <summary>Whether <see cref="ToItem"/> needs the stored document.</summary>
    public bool NeedsStored => Next.Mode == WriteMode.Upsert || LastComplete(RunLength) < 0;

    /// <summary>An estimate of the next item's size.</summary>
    public long Bytes
    {
        get
        {
            var (bytes, length) = ((long)ActionBytes, RunLength);
            for (var i = Math.Max(0, LastComplete(length)); i < length; i++)
                bytes += _changes[i].Source?.Length ?? 0;
            return bytes;
        }
    }

    // The number of changes in the next item. A change that the earlier ones or the stored document may supersede starts another item.
    private int RunLength
    {
        get
        {
            var (length, version) = (1, Math.Max(Next.Version, KnownVersion));
            while (length < _changes.Count && length < _maxRun && (_changes[length].Version > version || FollowsAnyway(length)))
                version = Math.Max(version, _changes[length++].Version);
            return length;
        }
    }

    /// <summary>Adds a change after those of its partition, and before the later records of other partitions.</summary>
    public void Add(Change change)
    {
        var position = _changes.Count;
        while (
            change.Mode is WriteMode.RisingVersion or WriteMode.Upsert
            && position > 0
            && !change.HasPartitionOf(_changes[position - 1])
            && KeyVersions.Supersedes(_changes[position - 1].Version, change.Version)
        )
            position--;
        _changes.Insert(position, change);
    }

    /// <summary>Orders the changes by <see cref="KeyVersions"/>, because the document has such a version, which no offset can exceed.</summary>
    public void UseKeyVersions()
    {
        for (var i = 0; i < _changes.Count; i++)
            _changes[i] = _changes[i] with { Mode = WriteMode.RisingVersion, Version = KeyVersions.Of(_changes[i].Record) };
    }

    /// <summary>Returns the next item. It may modify <paramref name="stored"/>.</summary>
    public BulkItem ToItem(StoredDocument stored, RejectedValues rejected)
    {
        var length = RunLength;
        var (last, start, lacksValue) = (_changes[length - 1], LastComplete(length), false);
        var source = last.Source;
        if (last.IsPartial)
        {
            var document = start < 0 ? stored.Source : Parse(_changes[start].Source);
            for (var i = start + 1; i < length; i++)
            {
                rejected.Restore(document ??= [], _changes[i], after: i > 0 ? _changes[i - 1].Record.Offset : -1);
                document = Apply(_changes[i], document);
            }

            lacksValue = last.Unchanged?.Exists(name => !document!.ContainsKey(name)) == true;
            source = Serialize(document!);
        }

        long? version = last.Mode switch
        {
            WriteMode.Upsert => Math.Max(stored.Version, KnownVersion) + 1,
            WriteMode.RisingVersion => IsSuperseded ? HighestVersion(length) : KeyVersions.Above(KnownVersion, HighestVersion(length)),
            WriteMode.OffsetVersion or WriteMode.HeaderVersion or WriteMode.ByPosition => last.Version,
            _ => null,
        };
        return new(last, source, version, lacksValue);
    }

    /// <summary>Removes and returns the changes of the last item.</summary>
    public List<Change> Complete()
    {
        var done = _changes.GetRange(0, RunLength);
        _changes.RemoveRange(0, done.Count);
        (_maxRun, _wasRejected) = ((int)Math.Min(2L * _maxRun, int.MaxValue), false);
        return done;
    }

    /// <summary>
    /// Records that the server rejected the last item's contents, and returns whether that proves its only change to be at fault. An item of several changes
    /// is halved. A single change is sent twice, because a concurrent request that adds the same field to the mapping also causes a rejection.
    /// </summary>
    public bool OnRejected()
    {
        var isProven = _wasRejected && RunLength == 1;
        (_maxRun, _wasRejected) = (Math.Max(1, RunLength / 2), true);
        return isProven;
    }

    private static JsonObject? Parse(byte[]? source) => source is null ? null : JsonNode.Parse(source, documentOptions: ParseOptions)!.AsObject();

    private static byte[] Serialize(JsonObject document)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, DocumentJson.Options))
            document.WriteTo(writer);
        return buffer.WrittenSpan.ToArray();
    }

    private static JsonObject Apply(Change change, JsonObject previous)
    {
        var next = Parse(change.Source)!;
        if (change.Mode == WriteMode.Upsert)
            return Merge(previous, next);
        foreach (var name in change.Unchanged!)
        {
            if (previous.TryGetPropertyValue(name, out var value))
                next[name] = value?.DeepClone();
        }

        return next;
    }

    // As the update API does: objects are merged, and all other values are replaced.
    private static JsonObject Merge(JsonObject document, JsonObject update)
    {
        foreach (var (name, value) in update)
        {
            if (value is JsonObject inner && document[name] is JsonObject existing)
                Merge(existing, inner);
            else
                document[name] = value?.DeepClone();
        }

        return document;
    }

    // The order of a partition applies even if its timestamps fall.
    private bool FollowsAnyway(int index) =>
        Next.Mode == WriteMode.Upsert || (Next.Mode == WriteMode.RisingVersion && _changes[index].HasPartitionOf(_changes[index - 1]));

    private long HighestVersion(int length)
    {
        var version = Next.Version;
        for (var i = 1; i < length; i++)
            version = Math.Max(version, _changes[i].Version);
        return version;
    }

    // The index of the last change that does not depend on earlier ones, or -1.
    private int LastComplete(int length) => _changes.FindLastIndex(length - 1, static change => !change.IsPartial);
}
