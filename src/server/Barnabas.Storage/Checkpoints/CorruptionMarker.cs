using System.Globalization;

namespace Barnabas.Storage.Checkpoints;

/// <summary>
/// A file in a partition directory that lists the segments that are damaged, so that the next start verifies them again. It holds the offset after the first
/// damaged offset of each segment, and a final 0. Apache Kafka ignores the file.
/// </summary>
internal static class CorruptionMarker
{
    /// <summary>Returns an offset in each damaged segment; none if there is no marker, and 0 for a marker that is itself damaged.</summary>
    public static List<long> Read(IDisk disk, string directory) =>
        !disk.FileExists(PathIn(directory))
            ? []
            :
            [
                .. disk.ReadAllText(PathIn(directory))
                    .Split(' ', StringSplitOptions.TrimEntries)
                    .Select(static field => long.TryParse(field, NumberStyles.None, CultureInfo.InvariantCulture, out var next) ? next - 1 : -1)
                    .Where(static offset => offset >= 0)
                    .DefaultIfEmpty(),
            ];

    /// <summary>Writes the marker, or deletes it if there are no offsets.</summary>
    public static void Write(IDisk disk, string directory, IReadOnlyCollection<long> offsets)
    {
        if (offsets.Count == 0)
            disk.DeleteFile(PathIn(directory));
        else
            disk.WriteAtomically(PathIn(directory), string.Concat(offsets.Select(static offset => FormattableString.Invariant($"{offset + 1} "))) + "0\n");
    }

    private static string PathIn(string directory) => Path.Combine(directory, RecoveryMarker.CorruptionDetected);
}
