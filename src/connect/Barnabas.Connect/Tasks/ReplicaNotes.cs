using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// The source tables that a replica has received from each open partition, and the truncation that it has not applied. A note ends the metadata of the
/// partition's committed offset, so it is stored atomically with that offset, follows the partition to its next owner, and is cleared by altering the offset.
/// Does no I/O. Thread-safe.
/// </summary>
/// <param name="group">The sink's consumer group.</param>
/// <param name="show">Receives the text for the task's status, or null.</param>
internal sealed class ReplicaNotes(string group, Action<string?> show)
{
    private const string Prefix = "\nreplica\t";
    private const int MaxShown = 10;

    // With the acknowledged ranges, three fields stay below the default of offset.metadata.max.bytes.
    private const int MaxFieldLength = 250;

    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, Note> _notes = [];
    private readonly HashSet<TopicPartition> _unread = [];

    /// <summary>The open partitions whose committed notes have not been read. Their offsets must not be committed.</summary>
    public TopicPartition[] Unread
    {
        get
        {
            lock (_gate)
                return [.. _unread];
        }
    }

    /// <summary>Returns an offset's metadata without its note.</summary>
    public static string Strip(string metadata) => metadata.Split(Prefix)[0];

    public void Open(IEnumerable<TopicPartition> partitions) => Change(() => _unread.UnionWith(partitions));

    public void Close(IReadOnlyCollection<TopicPartition> partitions) =>
        Change(() =>
        {
            _unread.ExceptWith(partitions);
            foreach (var partition in partitions)
                _notes.Remove(partition);
        });

    /// <summary>Adds the note of a partition's committed offset to what has been observed since the partition was opened.</summary>
    public void Restore(TopicPartition partition, OffsetAndMetadata? committed) =>
        Change(() =>
        {
            if (
                !_unread.Remove(partition)
                || committed?.Metadata.Split(Prefix) is not [_, var text]
                || text.Split('\t') is not [var first, var second, var stored]
            )
                return;
            var note = NoteOf(partition);
            note.Origins = [.. note.Origins.Union([first, second]).Where(origin => origin.Length > 0).Take(2)];
            note.Difference ??= stored.Length > 0 ? stored : null;
        });

    public void Observe(TopicPartition partition, string origin)
    {
        lock (_gate)
            if (NoteOf(partition) is { Origins.Length: < 2 } note)
                note.Origins = [.. note.Origins.Union([Field(origin)])];
    }

    /// <summary>Returns two origins of a partition's records, or null if all have the same.</summary>
    public string? FindMixedOrigins(TopicPartition partition)
    {
        lock (_gate)
            return NoteOf(partition).Origins is [var first, var second] ? $"{first} and {second}" : null;
    }

    /// <summary>Sets the reason why the replica differs, or null if a truncation has made it equal again.</summary>
    public void SetDifference(TopicPartition partition, string? reason) => Change(() => NoteOf(partition).Difference = reason is null ? null : Field(reason));

    public OffsetAndMetadata AddTo(TopicPartition partition, OffsetAndMetadata offset)
    {
        lock (_gate)
        {
            if (!_notes.TryGetValue(partition, out var note))
                return offset;
            var fields = string.Join('\t', note.Origins.ElementAtOrDefault(0), note.Origins.ElementAtOrDefault(1), note.Difference);
            return offset with { Metadata = offset.Metadata + Prefix + fields };
        }
    }

    // The text comes from records.
    private static string Field(string text) =>
        string.Concat(text.Take(MaxFieldLength).Select(unit => char.IsControl(unit) || char.IsSurrogate(unit) ? ' ' : unit));

    private Note NoteOf(TopicPartition partition) => _notes.TryGetValue(partition, out var note) ? note : _notes[partition] = new();

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            show(Describe());
        }
    }

    private string? Describe()
    {
        var topics = _notes.Where(note => note.Value.Difference is not null).DistinctBy(note => note.Key.Topic).ToList();
        if (topics.Count == 0)
            return null;
        var shown = topics.OrderBy(note => note.Key.Topic, StringComparer.Ordinal).Take(MaxShown).ToList();
        return "The replica differs from its source, and keeps removed rows. "
            + string.Concat(shown.Select(note => $"A truncation in {note.Key.Topic} was not applied, because {note.Value.Difference}. "))
            + (topics.Count > MaxShown ? $"This also concerns {topics.Count - MaxShown} other topics. " : "")
            + "To resolve that, let this sink catch up, stop it, empty the destination, and clear this report: kafka-consumer-groups.sh --bootstrap-server "
            + $"HOST:PORT --group {ShellText.Quote(group)}{string.Concat(shown.Select(note => $" --topic {note.Key.Topic}"))} "
            + "--reset-offsets --to-current --execute\n"
            + "Then resume the sink, and copy every source of that destination again: list captured tables in their connector's rebuild.tables, or reset the "
            + "offsets of another source. If you can identify the removed rows, deleting them and clearing the report is enough.";
    }

    private sealed class Note
    {
        /// <summary>The first two distinct origins.</summary>
        public string[] Origins { get; set; } = [];

        public string? Difference { get; set; }
    }
}
