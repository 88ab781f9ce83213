using System.Buffers;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Running;

/// <summary>
/// Reads and writes offset commit metadata in Java's format: the partition time and processor metadata. This preserves stream time when a task restarts on any
/// instance.
/// </summary>
internal static class CommitMetadata
{
    private const byte WithMarks = 2;

    // Brokers limit offset metadata to 4,096 characters by default.
    private const int MaxTimeMarkBytes = 1_024;

    /// <summary>The size of the marks with these names, in bytes.</summary>
    public static int SizeOf(IEnumerable<string> marks) => marks.Sum(name => sizeof(int) + name.Length + sizeof(long));

    /// <summary>Adds a mark for a node's time, and advances that time to the committed one.</summary>
    /// <returns>The name of the mark, or null if it does not fit.</returns>
    public static string? TryTrackTime(Dictionary<string, long> marks, string name, ref long time)
    {
        if (!marks.ContainsKey(name) && SizeOf(marks.Keys.Append(name)) > MaxTimeMarkBytes)
            return null;
        marks[name] = time = Math.Max(time, marks.GetValueOrDefault(name, -1));
        return name;
    }

    public static string Write(long time, IReadOnlyDictionary<string, long> marks)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new JavaWriter(output);
        writer.Byte(WithMarks);
        writer.Int64(time);
        if (marks.Count > 0)
            writer.Int32(marks.Count);
        foreach (var (name, mark) in marks)
        {
            writer.Text(name);
            writer.Int64(mark);
        }
        return Convert.ToBase64String(output.WrittenSpan);
    }

    /// <summary>Applies committed metadata to a task. Metadata in an unknown format is ignored.</summary>
    /// <returns>The partition time, or -1 if there is none.</returns>
    public static long Read(string? metadata, StreamTask task)
    {
        var bytes = new byte[metadata?.Length ?? 0];
        if (
            string.IsNullOrEmpty(metadata)
            || !Convert.TryFromBase64String(metadata, bytes, out var length)
            || length <= sizeof(long)
            || bytes[0] is not (1 or WithMarks)
        )
            return -1;
        var reader = new JavaReader(bytes.AsSpan(1, length - 1));
        var time = reader.Int64();
        task.AdvanceStreamTime(time);
        if (reader.Rest.IsEmpty)
            return time;
        for (var left = reader.Int32(); left > 0; left--)
        {
            var (name, mark) = (reader.Text(), reader.Int64());
            task.Marks[name] = Math.Max(mark, task.Marks.GetValueOrDefault(name, long.MinValue));
        }
        return time;
    }
}
