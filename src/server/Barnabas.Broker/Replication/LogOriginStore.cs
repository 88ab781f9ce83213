using System.Collections.Concurrent;
using System.Globalization;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Reads and writes the <see cref="StoredOrigin"/> of each local replica. Thread-safe; only <see cref="AssignmentsManager"/> writes. After a failure, the
/// origin is inferred from the metadata alone, so an offline partition may wait for all of its replicas.
/// </summary>
internal sealed class LogOriginStore
{
    /// <summary>The file in the metadata directory in which version 0.2.0 stores the origins of all offline partitions.</summary>
    public const string LegacyFileName = "eligible-replica-checkpoint";

    private readonly int _localId;
    private readonly LogManager _logs;
    private readonly IDisk _disk;
    private readonly string _legacyPath;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<(Uuid TopicId, int Partition), StoredOrigin> _legacy = new();

    // The partitions that have a file. The value is null if the content is unusable.
    private readonly ConcurrentDictionary<TopicIdPartition, StoredOrigin?> _files = new();
    private volatile bool _hasFailed;

    public LogOriginStore(int localId, LogManager logs, IDisk disk, string metadataDirectory, ILogger logger)
    {
        (_localId, _logs, _disk, _legacyPath, _logger) = (localId, logs, disk, Path.Combine(metadataDirectory, LegacyFileName), logger);
        TryAccess(_legacyPath, ReadLegacyFile);
    }

    /// <summary>Returns the stored origin of a replica that has been opened, or null if it has none.</summary>
    public StoredOrigin? Load(Partition replica)
    {
        var (id, path) = (replica.Id, LogOriginFile.PathOf(replica.Log));
        _files.TryRemove(id, out _);
        TryAccess(path, () =>
        {
            if (!_disk.FileExists(path))
                return;
            _files[id] = null;
            var stored =
                CheckpointFile.Read(_disk, path) is [var entry] && entry.Split(' ') is [var topicId, var epoch, var offset, var origin]
                    ? StoredOrigin.Parse(topicId, epoch, offset, origin)
                    : null;
            _files[id] = stored?.TopicId == id.TopicId ? stored : throw new InvalidDataException("The file is malformed or belongs to another topic");
        });
        // The legacy file exists only if version 0.2.0 ran last, or if the migration was interrupted.
        var legacy = _legacy.GetValueOrDefault((id.TopicId, id.Partition));
        var current = _files.GetValueOrDefault(id);
        return legacy is null || current?.LeaderEpoch >= legacy.LeaderEpoch ? current : legacy;
    }

    /// <summary>Durably writes the files that the given replicas need, and deletes those that they no longer need.</summary>
    public void Store(List<(TopicIdPartition Id, PartitionRegistration Registration, ReplicaState State)> replicas)
    {
        List<(UnifiedLog, Action)> changes = [];
        foreach (var (id, registration, state) in replicas)
        {
            if (state is { Directory: null, WasIntact: false } || _logs.GetLog(new(id.Topic, id.Partition)) is not { } log || log.TopicId != id.TopicId)
                continue;
            var needed = state.WasIntact
                ? StoredOrigin.OfClosedLog(id.TopicId, registration, _localId, log.LogEndOffset)
                : StoredOrigin.Of(id.TopicId, registration, _localId, state.Origin, log.LogEndOffset);
            if (needed is null ? _files.ContainsKey(id) : needed != _files.GetValueOrDefault(id))
                changes.Add((log, () => Write(id, LogOriginFile.PathOf(log), needed)));
        }
        _logs.ChangeDirectories(changes);
    }

    /// <summary>Deletes the legacy file. Call it after the origins of all replicas have been stored.</summary>
    public void CompleteMigration()
    {
        if (!_legacy.IsEmpty && _hasFailed)
            return;
        TryAccess(_legacyPath, () =>
        {
            if (_disk.FileExists(_legacyPath))
                _disk.DeleteFile(_legacyPath);
        });
        _legacy.Clear();
    }

    /// <summary>Discards the state of a replica that has been deleted or taken offline.</summary>
    public void Remove(Partition replica) => _files.TryRemove(replica.Id, out _);

    // Each line has a topic ID, a partition, a leader epoch and an end offset. It describes an eligible replica, unless it ends with "original".
    private void ReadLegacyFile()
    {
        foreach (var line in CheckpointFile.Read(_disk, _legacyPath))
        {
            if (
                line.Split(' ') is not [var topicId, var partition, var epoch, var offset, .. var suffix]
                || !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                || StoredOrigin.Parse(topicId, epoch, offset, suffix is [var origin] ? origin : "eligible") is not { } stored
            )
                throw CheckpointFile.Malformed(_legacyPath, line);
            _legacy[(stored.TopicId, index)] = stored;
        }
    }

    private void Write(TopicIdPartition id, string path, StoredOrigin? origin) => TryAccess(path, () =>
        {
            if (origin is null)
            {
                // Not flushed: a file that reappears is recognized as outdated.
                _disk.DeleteFile(path);
                _files.TryRemove(id, out _);
                return;
            }
            CheckpointFile.Write(_disk, path, [origin.ToString()]);
            _files[id] = origin;
        });

    private void TryAccess(string path, Action access)
    {
        try
        {
            access();
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // A full disk would otherwise be logged for every offline partition in every comparison.
            ReplicaDirectoriesLogMessages.OriginAccessFailed(_logger, _hasFailed ? LogLevel.Debug : LogLevel.Warning, path, e.Message);
            _hasFailed = true;
        }
    }
}
