using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Writes, reads and deletes a test object at startup. A wrong setting fails the start of a node that has never used the location. Once it has, a failure is
/// only logged, so that an expired credential or an outage of the store cannot keep the local partitions offline.
/// </summary>
internal sealed class RemoteStoreCheck(RemoteStorageOptions options, IRemoteStore store, int nodeId, TimeProvider time, ILogger logger)
{
    private const int MaxWrites = 3;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private string TestName => string.Create(CultureInfo.InvariantCulture, $".barnabas-check-{nodeId}");

    private string TestKey => options.KeyPrefix + TestName;

    /// <summary>Returns the nearest existing directory of a location, in which a dry run can write without creating any.</summary>
    public static string FindTestDirectory(RemoteStorageOptions options, IDisk disk)
    {
        var directory = options.Location;
        while (!disk.DirectoryExists(directory) && Path.GetDirectoryName(directory) is { } parent)
            directory = parent;
        return directory;
    }

    /// <summary>
    /// Like <see cref="RunAsync"/>, but leaves nothing behind. For a directory, the store's root must be <see cref="FindTestDirectory"/>. Returns a failure
    /// that would not stop the node, or null.
    /// </summary>
    /// <exception cref="ConfigException">The location is new, and the store rejects the settings.</exception>
    public async Task<string?> DryRunAsync(IDisk disk, string markerPath, CancellationToken cancellation)
    {
        try
        {
            await ProbeAsync(options.Directory is null ? TestKey : TestName, cancellation).WaitAsync(MaxWait, time, cancellation);
            return null;
        }
        catch (RemoteStoreSetupException error) when (ReadMarker(disk, markerPath) != options.Location)
        {
            throw new ConfigException($"Tiered storage cannot use {options.Location}. {error.Message}");
        }
        catch (Exception error) when (error is IOException or TimeoutException)
        {
            var reason = error is TimeoutException ? "The store did not respond" : error.Message.TrimEnd('.');
            return $"Tiered storage cannot use {options.Location}. {reason}. The node would start, and keep its segments on local disks";
        }
    }

    /// <exception cref="ConfigException">The location is new, and the store rejects the settings.</exception>
    public async Task RunAsync(IDisk disk, string markerPath, CancellationToken cancellation)
    {
        var used = ReadMarker(disk, markerPath);
        if (used == options.Location)
        {
            _ = ReportAsync(ProbeAsync(TestKey, cancellation));
            return;
        }

        if (options.Directory is { } directory)
            Create(disk, directory);
        var probe = ProbeAsync(TestKey, cancellation);
        await probe.Joined().WaitAsync(MaxWait, time, cancellation).Ended();
        if (probe.Exception?.InnerException is RemoteStoreSetupException setup)
            throw new ConfigException($"Tiered storage cannot use {options.Location}. {setup.Message}");
        if (used is { Length: > 0 })
            TieringLogMessages.LocationChanged(logger, used, options.Location);
        // Without a location, the marker only records that tiered storage is active.
        if (used is null || probe.IsCompletedSuccessfully)
            disk.WriteAtomically(markerPath, probe.IsCompletedSuccessfully ? options.Location + "\n" : "");
        _ = ReportAsync(probe);
    }

    private static string? ReadMarker(IDisk disk, string path) => disk.FileExists(path) ? disk.ReadAllText(path).TrimEnd('\n') : null;

    private static void Create(IDisk disk, string directory)
    {
        try
        {
            disk.CreateDurableDirectory(directory);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"Tiered storage cannot create the directory {directory}: {error.Message}. Create it, and give this user write access");
        }
    }

    private async Task ProbeAsync(string key, CancellationToken cancellation)
    {
        // After a quick restart, a delayed request of the previous process can delete the object.
        for (var writes = 1; !await WriteAndReadAsync(key, cancellation); writes++)
        {
            if (writes == MaxWrites)
                throw new IOException($"{store.NameOf(key)} was written but cannot be read");
        }
        await store.DeleteAsync(key, cancellation);
        // Without the permission to list, S3 reports a missing object as a denied request.
        await store.SizeAsync(key, cancellation);
    }

    private async Task<bool> WriteAndReadAsync(string key, CancellationToken cancellation)
    {
        await store.WriteAsync(key, new MemoryStream([1]), cancellation);
        return await store.ReadAsync(key, 0, new byte[1], cancellation) == 1;
    }

    private async Task ReportAsync(Task probe)
    {
        await probe.Ended();
        if (probe.IsCompletedSuccessfully)
            TieringLogMessages.StoreReady(logger, options.Location);
        else if (probe.Exception?.InnerException is { } error)
            TieringLogMessages.StoreNotReady(logger, options.Location, error.Message);
    }
}
