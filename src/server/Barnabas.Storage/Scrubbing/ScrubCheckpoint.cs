using System.Globalization;
using Barnabas.Protocol;

namespace Barnabas.Storage.Scrubbing;

/// <summary>The scrubber's progress in one log directory, which it resumes after a restart. Apache Kafka and earlier versions ignore the file.</summary>
/// <param name="StartedMs">When the current or last pass began, in Unix epoch milliseconds; 0 before the first.</param>
/// <param name="CompletedMs">When a pass was last completed; 0 before the first.</param>
/// <param name="Partition">The log that is being scrubbed, or null between passes. Logs are scrubbed in the order of their topics and partitions.</param>
/// <param name="Offset">The offset in that log below which the segments have been scrubbed.</param>
internal sealed record ScrubCheckpoint(long StartedMs, long CompletedMs, TopicPartition? Partition, long Offset)
{
    public const string FileName = "scrub-checkpoint";

    public static ScrubCheckpoint Initial { get; } = new(0, 0, null, 0);

    /// <returns>Null if the text is not a checkpoint of this version.</returns>
    public static ScrubCheckpoint? Parse(string text) =>
        text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["0", var started, var completed] when Number(started) is { } s && Number(completed) is { } c => new(s, c, null, 0),
            ["0", var started, var completed, var topic, var partition, var offset]
                when Number(started) is { } s && Number(completed) is { } c && Number(partition) is <= int.MaxValue and { } p && Number(offset) is { } o => new(
                s,
                c,
                new(topic, (int)p),
                o
            ),
            _ => null,
        };

    public string Format() =>
        string.Create(CultureInfo.InvariantCulture, $"0\n{StartedMs} {CompletedMs}\n")
        + (Partition is { } partition ? string.Create(CultureInfo.InvariantCulture, $"{partition.Topic} {partition.Partition} {Offset}\n") : "");

    private static long? Number(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : null;
}
