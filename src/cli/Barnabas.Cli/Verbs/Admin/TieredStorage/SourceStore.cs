using Barnabas.Broker.Tiering;
using Barnabas.Cli.Framework;
using Barnabas.Configuration;
using Barnabas.Server;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Tiering.Ownership;
using Barnabas.Tiering.Reading;
using Barnabas.Tiering.Restore;
using Barnabas.Tiering.Stores;

namespace Barnabas.Cli.Verbs.Admin.TieredStorage;

/// <summary>The bucket or directory that barnabas tiered-storage uses.</summary>
internal sealed class SourceStore : IDisposable
{
    private const string SettingsPrefix = "rsm.config.";
    private const int Threads = 8;

    private static readonly TimeSpan RetryTime = TimeSpan.FromMinutes(5);

    private readonly CancellationTokenSource _stopping;
    private readonly StorageWorkers _workers;
    private readonly BlockCache _cache;
    private readonly IRemoteStore _store;
    private readonly string _keyPrefix;

    /// <param name="context">The command's context.</param>
    /// <param name="location">An <c>s3://</c> URL or a directory.</param>
    /// <param name="configFile">A properties file with <c>rsm.config.*</c> keys, such as a broker's; or null.</param>
    /// <param name="isWritable">Whether to open a directory with write access.</param>
    /// <exception cref="ConfigException">A setting is invalid or not supported.</exception>
    public SourceStore(VerbContext context, string location, string? configFile, bool isWritable = false)
    {
        var settings = ToolClients
            .LoadProperties(configFile)
            .Where(static pair => pair.Key.StartsWith(SettingsPrefix, StringComparison.Ordinal))
            .ToDictionary(static pair => pair.Key[SettingsPrefix.Length..], static pair => pair.Value.Trim());
        if (configFile is not null && settings.Count == 0)
            context.Error.WriteLine($"Warning: {configFile} has no keys that start with {SettingsPrefix}");
        var options = Parse(location, settings);
        var logger = ToolEnvironment.Loggers(context).CreateLogger("Barnabas.TieredStorage");
        _workers = new(context.Time, logger, Threads);
        _store = options.Directory is { } directory
            ? RemoteStore.OfDirectory(new PhysicalDisk { IsReadOnly = !isWritable }, RootOf(directory), _workers)
            : TieredBucket.Open(options, context.Time, logger, RetryTime);
        _keyPrefix = options.KeyPrefix;
        _cache = new(RestoreSource.CacheBytes, context.Time);
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(context.Stop);
    }

    /// <inheritdoc cref="StoredTopic.ListAsync" path="/summary"/>
    public Task<List<StoredTopic>> ListAsync(string? name) => StoredTopic.ListAsync(_store, _keyPrefix, name, _stopping.Token);

    public async Task<OwnerMarker?> ReadMarkerAsync(string name) => (await OwnerMarker.ReadAsync(_store, _keyPrefix + name, _stopping.Token)).Marker;

    public RestoreSource Open(StoredTopic topic) => new(topic, _cache, _stopping.Token);

    public void Dispose()
    {
        // Ends the downloads that were started ahead of the readers.
        _stopping.Cancel();
        _workers.Dispose();
        _store.Dispose();
        _stopping.Dispose();
    }

    private static RemoteStorageOptions Parse(string location, Dictionary<string, string> settings)
    {
        try
        {
            return new(location, settings, SettingsPrefix);
        }
        catch (ConfigException error) when (error.Message.Contains(RemoteStorageOptions.Key, StringComparison.Ordinal))
        {
            throw new VerbException("argument --from: must be s3://BUCKET/PREFIX or a directory", error);
        }
    }

    // The keys of LocalTieredStorage include the name of its directory.
    private static string RootOf(string directory) =>
        new DirectoryInfo(directory) is { Name: StoredTopic.LocalDirectory, Parent: { } parent } ? parent.FullName : directory;
}
