using System.Globalization;

namespace Barnabas.Storage.Checkpoints;

/// <summary>
/// The <c>last-shutdown</c> file of a log directory, which repeats the broker epoch of the <see cref="CleanShutdownFile"/>, and is written and deleted with
/// it. Apache Kafka and Barnabas 0.2.0 change only the latter, so a difference shows that one of them has run on the directory.
/// </summary>
internal static class LastShutdownFile
{
    public const string FileName = "last-shutdown";

    public static void Write(IDisk disk, string logDirectory, long brokerEpoch) => disk.WriteAtomically(PathIn(logDirectory), Format(brokerEpoch));

    /// <summary>Whether both files have the same epoch, or both are missing, as after a crash.</summary>
    public static bool Matches(IDisk disk, string logDirectory, CleanShutdownFile marker) =>
        disk.FileExists(PathIn(logDirectory))
            ? marker.ReadBrokerEpoch() is { } epoch && disk.ReadAllText(PathIn(logDirectory)) == Format(epoch)
            : !marker.Exists;

    /// <summary>Deletes the file. If a crash restores it, the next start only discards the segment manifests.</summary>
    public static void Delete(IDisk disk, string logDirectory) => disk.DeleteFile(PathIn(logDirectory));

    private static string Format(long brokerEpoch) => string.Create(CultureInfo.InvariantCulture, $"{brokerEpoch}\n");

    private static string PathIn(string logDirectory) => Path.Combine(logDirectory, FileName);
}
