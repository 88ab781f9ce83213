using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Barnabas.Storage.Checkpoints;

/// <summary>
/// The <c>.kafka_cleanshutdown</c> marker (KIP-966), which contains <c>{"version":0,"brokerEpoch":N}</c>. It is written last during a clean shutdown, and
/// durably deleted at startup before any other write.
/// </summary>
public sealed class CleanShutdownFile
{
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly string _path;

    /// <summary>Creates an accessor for the marker in a log directory.</summary>
    public CleanShutdownFile(IDisk disk, string logDirectory)
    {
        _disk = disk;
        _directory = logDirectory;
        _path = Path.Combine(logDirectory, LogFileNames.CleanShutdownFile);
    }

    /// <summary>Whether the last process stopped cleanly.</summary>
    public bool Exists => _disk.FileExists(_path);

    /// <summary>Writes the marker with the broker epoch, or -1 if the broker never registered.</summary>
    public void Write(long brokerEpoch) =>
        _disk.WriteAtomically(_path, string.Create(CultureInfo.InvariantCulture, $"{{\"version\":0,\"brokerEpoch\":{brokerEpoch}}}"));

    /// <summary>Reads the broker epoch. Returns null if the marker is missing or contains no epoch.</summary>
    public long? ReadBrokerEpoch()
    {
        return Exists ? Parse() : null;
    }

    /// <summary>Deletes the marker so that a later crash is detected as an unclean shutdown.</summary>
    public void Delete()
    {
        if (_disk.DeleteFile(_path))
            _disk.FlushDirectory(_directory);
    }

    // Not inlined, to avoid loading the JSON library on a first start, when the file does not exist.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private long? Parse()
    {
        try
        {
            using var json = JsonDocument.Parse(_disk.ReadAllBytes(_path));
            return
                json.RootElement.ValueKind == JsonValueKind.Object
                && json.RootElement.TryGetProperty("brokerEpoch", out var epoch)
                && epoch.TryGetInt64(out var value)
                ? value
                : null;
        }
        catch (JsonException)
        {
            // Kafka before 3.8 left the file empty, which means a clean shutdown with an unknown epoch.
            return null;
        }
    }
}
