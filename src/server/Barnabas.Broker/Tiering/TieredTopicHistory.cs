using System.Collections.Concurrent;
using System.Globalization;
using Barnabas.Configuration.Topics;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Tiering.Ownership;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>Persists the <see cref="TieringHistory"/> of each tiered topic in every log directory. Only reads are thread-safe.</summary>
internal sealed class TieredTopicHistory(LogManager logs, IDisk disk, TieringDisablings disablings, ILogger logger)
{
    private const string FileName = "barnabas-tiered-topics";
    private const string Tiered = "tiered";
    private const string Suspended = "suspended";

    // The restored retention may be far shorter than the one for which the topic was tiered.
    private static readonly Dictionary<string, string> SuspendedSettings = new()
    {
        ["remote.storage.enable"] = "true",
        ["remote.log.copy.disable"] = "true",
        ["cleanup.policy"] = "delete",
        ["retention.ms"] = "-1",
        ["retention.bytes"] = "-1",
        ["local.retention.ms"] = "-2",
        ["local.retention.bytes"] = "-2",
    };

    private readonly ConcurrentDictionary<Uuid, TieringHistory> _topics = new();
    private bool _isLoaded;
    private bool _isUnsaved;

    private IEnumerable<string> Paths => logs.LiveDirectories.Select(static directory => Path.Combine(directory.Path, FileName));

    public bool IsSuspended(Uuid topicId) => _topics.GetValueOrDefault(topicId) is { IsSuspended: true };

    /// <summary>Returns the overrides that apply to a topic's logs.</summary>
    public IReadOnlyDictionary<string, string> OverridesOf(MetadataImage image, string topic)
    {
        var overrides = image.Configs.ConfigsOf(ConfigResource.ForTopic(topic));
        return image.Topics.Find(topic) is { } found && IsSuspended(found.Id)
            ? SuspendedSettings.UnionBy(overrides, static setting => setting.Key).ToDictionary()
            : overrides;
    }

    /// <summary>Call before the image is applied to the logs.</summary>
    public void Update(MetadataDelta delta, MetadataImage image)
    {
        var isFirst = !_isLoaded;
        if (isFirst)
            Load();
        var hasChanged = false;
        foreach (var id in isFirst || delta.Topics is { DeletedTopics.Count: > 0 } ? _topics.Keys : [])
            hasChanged |= image.Topics.Find(id) is null && _topics.TryRemove(id, out _);
        var reconfigured = (delta.Configs?.Changes.Keys ?? []).Where(static resource => resource.Type == ConfigResourceType.Topic);
        foreach (var topic in isFirst ? image.Topics.All : reconfigured.Select(resource => image.Topics.Find(resource.Name)).OfType<TopicImage>())
            hasChanged |= Update(topic, image, isFirst);
        if (hasChanged || _isUnsaved)
            Save();
    }

    private bool Update(TopicImage topic, MetadataImage image, bool isFirst)
    {
        var overrides = image.Configs.ConfigsOf(ConfigResource.ForTopic(topic.Name));
        var settings = new TieringSettings(
            TieredTopicRules.EnablesRemoteStorage(overrides),
            bool.TryParse(overrides.GetValueOrDefault("remote.log.delete.on.disable"), out var deletes) && deletes,
            image.Provenance.LastContainedOffset,
            disablings.OffsetOf(topic.Name),
            disablings.SnapshotOffset
        );
        var known = _topics.GetValueOrDefault(topic.Id);
        if (TieringHistory.Update(known, settings) is not { } next)
            return _topics.TryRemove(topic.Id, out _);
        if (next.IsSuspended && (isFirst || next != known))
            OwnershipLogMessages.TieringSuspended(logger, topic.Name);
        _topics[topic.Id] = next;
        return isFirst || next != known;
    }

    private void Load()
    {
        _isLoaded = true;
        foreach (var line in Paths.SelectMany(Read))
        {
            if (
                line.Split(' ') is [var name, var number, (Tiered or Suspended) and var state]
                && Uuid.TryParse(name, out var id)
                && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                && !(_topics.GetValueOrDefault(id)?.Offset > offset)
            )
                _topics[id] = new(offset, state == Suspended);
        }
    }

    private string[] Read(string path)
    {
        try
        {
            return disk.FileExists(path) ? disk.ReadAllText(path).Split('\n') : [];
        }
        catch (IOException error)
        {
            OwnershipLogMessages.HistoryFailed(logger, "read", path, error.Message.TrimEnd('.'));
            return [];
        }
    }

    private void Save()
    {
        var lines = _topics
            .OrderBy(static topic => topic.Key)
            .Select(static topic =>
                string.Create(CultureInfo.InvariantCulture, $"{topic.Key} {topic.Value.Offset} {(topic.Value.IsSuspended ? Suspended : Tiered)}\n")
            );
        var (text, isRetry) = (string.Concat(lines), _isUnsaved);
        _isUnsaved = false;
        foreach (var path in Paths)
        {
            try
            {
                disk.WriteAtomically(path, text);
            }
            // A full disk must not stop the uploads that relieve it. The next image repeats the write.
            catch (IOException error)
            {
                _isUnsaved = true;
                if (!isRetry)
                    OwnershipLogMessages.HistoryFailed(logger, "write", path, error.Message.TrimEnd('.'));
            }
        }
    }
}
